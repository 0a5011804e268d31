package server

import (
	"fmt"
	"strconv"
	"sync"
	"testing"

	"slotbench/server/internal/command"
)

// stateFollowsConnections moves connections between loops in the middle of
// transactions, blocked commands and scripts that leave their loop. Pairs of
// clients pass numbers to each other; none may be lost, repeated or late.
func stateFollowsConnections(t *testing.T, start starter) {
	s := start(t, 4, command.Config{})
	const pairs, rounds = 3, 15
	const slow = `EVAL "for i=1,20000 do end return redis.call('INCR',KEYS[1])" 1 `
	defer s.keepMoving()()
	var working sync.WaitGroup
	for i := range pairs {
		producer, consumer := s.connect(t), s.connect(t)
		queue, counter := fmt.Sprint("queue", i), fmt.Sprint("counter", i)
		working.Go(func() {
			for round := 1; round <= rounds; round++ {
				n := strconv.Itoa(round)
				for _, step := range [][2]string{
					{slow + counter, n}, {"WATCH " + counter, "OK"}, {"MULTI", "OK"},
					{"RPUSH " + queue + " " + n, "QUEUED"}, {"EXEC", ""},
				} {
					producer.send(step[0] + "\r\n")
					if got := producer.words(); got == "" || step[1] != "" && got != step[1] {
						t.Errorf("%s = %q in round %d", step[0], got, round)
						return
					}
				}
			}
		})
		working.Go(func() {
			for round := 1; round <= rounds; round++ {
				consumer.send(pipeline("BLPOP "+queue+" 0", "PING"))
				if got, want := consumer.words()+" "+consumer.words(), fmt.Sprint(queue, " ", round, " PONG"); got != want {
					t.Errorf("got %q, want %q", got, want)
					return
				}
			}
		})
	}
	working.Wait()
}
