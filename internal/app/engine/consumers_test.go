package engine

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/engine/sinks"
	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
	"slotbench/targets/redis"
	"slotbench/workloads"
)

func TestOnlyTheLastWaitOfAConsumerIsLeftOut(t *testing.T) {
	const producer, waiter = 0, 1
	recorded := sinks.NewCounter(1)
	idle := &idleConsumers{next: recorded, consumers: []*consumer{producer: nil, waiter: {}}}
	idle.toProduce.Store(1)
	idle.sawWork.Store(true)
	for _, r := range []request.Request{
		{Stream: waiter, Outcome: request.Outcome{Status: request.Miss, Done: 10}}, // the producer is only slow
		{Stream: producer, Outcome: request.Outcome{Status: request.OK, Done: 20}},
		{Stream: waiter, Outcome: request.Outcome{Status: request.OK, Done: 30}},
		{Stream: waiter, Outcome: request.Outcome{Status: request.Miss, Done: 1000}},
	} {
		idle.Record(0, &r)
	}
	tally := request.Tally{End: 1000, DrainEnd: 1000, Sent: 4}
	unrecorded := idle.endMeasurement(&tally)
	if ended, _ := recorded.Sums(); ended != 3 || unrecorded != 1 || tally.End != 30 || tally.DrainEnd != 30 {
		t.Errorf("%d requests were recorded and %d were not; the tally is %+v", ended, unrecorded, tally)
	}
	if idle.consumers[waiter].Next(new(request.Request)) {
		t.Error("the consumer goes on")
	}
}

// waitOf returns a blocking command that has ended after 5 s.
func waitOf(line string, status request.Status) *request.Request {
	return &request.Request{
		Frame:   resp.AppendCommand(nil, strings.Fields(line)...),
		Outcome: request.Outcome{Status: status, Written: 1, Done: int64(5 * time.Second)},
	}
}

// drawingConsumer returns a sink for one consumer that draws among lines, and has had a job.
func drawingConsumer(lines ...string) (*idleConsumers, *sinks.Counter) {
	commands := &workloads.Commands{Send: lists.Map(lines, func(text string) workloads.Line { return workloads.Line{Command: text} })}
	recorded := sinks.NewCounter(1)
	idle := &idleConsumers{next: recorded, consumers: []*consumer{{draws: true}}, queues: DrawnQueues(commands), inLine: 1, empty: map[string]bool{}}
	idle.sawWork.Store(true)
	return idle, recorded
}

func TestTimeoutOfAConsumer(t *testing.T) {
	for _, c := range []struct {
		line            string
		inLine          int
		hasJobs         bool
		ends, isAnError bool
	}{
		{line: "BRPOP jobs 1", isAnError: true},
		{line: "BRPOP jobs 1", inLine: 8, ends: true},
		{line: "BRPOP jobs 1", inLine: 8, hasJobs: true, ends: true, isAnError: true},
		{line: "BRPOP jobs 4.5", ends: true},
		{line: "BRPOP jobs 0", ends: true},
		{line: "BRPOP jobs 0", hasJobs: true, ends: true, isAnError: true},
	} {
		idle, recorded := drawingConsumer(c.line)
		idle.inLine = max(1, c.inLine)
		idle.Record(0, waitOf(c.line, request.TimedOut))
		idle.recordAfterAll(func(blocking) bool { return c.hasJobs })
		ended, _ := recorded.Sums()
		unrecorded := idle.endMeasurement(new(request.Tally))
		if ends := idle.consumers[0].isIdle.Load(); ends != c.ends || (ended == 1) != c.isAnError || ended+unrecorded != 1 {
			t.Errorf("%+v: %d requests were recorded and %d were not; the consumer ends: %v", c, ended, unrecorded, ends)
		}
	}
}

func TestConsumerEndsWhenAllItsQueuesWereEmpty(t *testing.T) {
	idle, _ := drawingConsumer("BRPOP high 1", "BLPOP high 2", "BRPOP high low 1")
	for i, line := range []string{"BRPOP high 1", "BLPOP high 2", "BRPOP high low 1"} {
		idle.Record(0, waitOf(line, request.Miss))
		if ends := idle.consumers[0].isIdle.Load(); ends != (i == 2) {
			t.Errorf("after %s, the consumer ends: %v", line, ends)
		}
	}
}

// inTurn is a source that repeats some lines.
type inTurn struct {
	lines []string
	sent  int
}

func (s *inTurn) Next(r *request.Request) bool {
	*r = *waitOf(s.lines[s.sent%len(s.lines)], request.OK)
	s.sent++
	return true
}

func TestAnEmptyQueueIsDrawnNoMore(t *testing.T) {
	lines := []string{"BRPOP high 0", "BRPOP high 0", "BRPOP low 0"}
	for _, status := range []request.Status{request.Miss, request.TimedOut} {
		for jobs, wantRecorded := range map[int]int64{0: 0, 2: 3} { // the wait for high counts only if it held jobs up
			idle, recorded := drawingConsumer(lines...)
			c := idle.consumers[0]
			c.source = &inTurn{lines: lines}
			idle.Record(0, waitOf(lines[0], status))
			var r request.Request
			for i := 0; c.Next(&r); i++ {
				if queue := blockingOf(&r).queue(); queue != "low" || i > jobs {
					t.Fatalf("%v: request %d waits for %s", status, i, queue)
				}
				if i == jobs {
					r.Status = status
				}
				idle.Record(0, &r)
			}
			idle.recordAfterAll(func(blocking) bool { return false })
			if ended, failed := recorded.Sums(); ended != wantRecorded || failed != 0 {
				t.Errorf("%v, %d jobs: %d requests were recorded, and %d have failed", status, jobs, ended, failed)
			}
		}
	}
}

func TestWhetherAQueueHasJobs(t *testing.T) {
	addr := peer.Start(t)
	server := peer.Dial(t, addr)
	for _, line := range []string{
		"RPUSH list a", "ZADD sorted 1 a", "XADD stream 1-1 f v", "XGROUP CREATE stream done $", "XGROUP CREATE stream late 0",
	} {
		server.Do(strings.Fields(line)...)
	}
	nodes, err := redis.Connect(t.Context(), "redis://"+addr, redis.AttachOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer nodes.Close()
	for line, want := range map[string]string{
		"BRPOP none list 0":                                "[false true]",
		"BLMOVE none list LEFT LEFT 0":                     "[false]",
		"BZPOPMIN sorted none 0":                           "[true false]",
		"XREADGROUP GROUP done c BLOCK 0 STREAMS stream >": "[false]",
		"XREADGROUP GROUP late c BLOCK 0 STREAMS stream >": "[true]",
		"XREAD BLOCK 0 STREAMS stream $":                   "[false]",
	} {
		wait := blockingIn([][][]byte{bytes.Fields([]byte(line))})
		got := lists.Map(wait.keys, func(key string) bool {
			hasJobs, err := wait.hasJobs(key, func(args ...string) (string, error) { return nodes.Command(t.Context(), 0, args...) })
			if err != nil {
				t.Errorf("%s: %v", line, err)
			}
			return hasJobs
		})
		if fmt.Sprint(got) != want {
			t.Errorf("%s: its keys have jobs: %v, want %s", line, got, want)
		}
	}
	server.Do("ACL", "SETUSER", "default", "-llen")
	wait := blockingIn([][][]byte{bytes.Fields([]byte("BRPOP list 0"))})
	if hasJobs, err := wait.hasJobs("list", func(args ...string) (string, error) { return nodes.Command(t.Context(), 0, args...) }); !hasJobs {
		t.Errorf("without LLEN, the list has no jobs: %v", err)
	}
}
