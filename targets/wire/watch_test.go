package wire

import (
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
)

func TestATransactionCommitsOnlyUnderItsWatch(t *testing.T) {
	const attempt = `"WATCH w{unique}", {pipeline: ["GET w{unique}", "GET w{unique}"]}, {wait: 1ms-3ms}, {transaction: ["DECR w{unique}"]}`
	const retry = `{when: aborted, command: "WATCH w{unique}"}, "GET w{unique}", {transaction: ["DECR w{unique}"]}`
	const leftOut = `{command: "WATCH x{unique}", outcomes: {never: null}}, {when: never, transaction: ["DECR x{unique}"]}`
	const plain = `{name: plain, transaction: ["INCR p{unique}"]}`
	var reported, aborts int
	for seed := range uint64(60) {
		c := newShakyCluster(t, seed)
		commits := map[string]int{}
		c.ran = func(k *conn, command []string) {
			key, watched := command[1], c.sessionOf(k).watched
			switch command[0] {
			case "DECR":
				if commits[key]++; watched != key || commits[key] > 1 {
					t.Fatalf("seed %d: commit %d of %s, on a connection that watches %q", seed, commits[key], key, watched)
				}
			case "INCR":
				if watched != "" {
					t.Fatalf("seed %d: a plain transaction on a connection that still watches %s", seed, watched)
				}
			}
		}
		c.send(strings.Join([]string{attempt, retry, plain, leftOut}, ", "), seed, 1)
		for _, r := range lists.Where(c.ended, func(r request.Request) bool { return request.WatchRoleOf(&r) == request.Guarded }) {
			switch {
			case !r.Status.Succeeded():
			case r.Named == request.Aborted:
				aborts++
			case commits[string(r.Key())] == 1:
				reported++
			default:
				t.Fatalf("seed %d: %s counts as committed, but the server has not run it", seed, r.Key())
			}
		}
	}
	if reported < 1000 || aborts < 500 {
		t.Errorf("only %d commits and %d aborts", reported, aborts)
	}
}

func TestAnOpenLoopQueuesWhileItsConnectionsAreHeld(t *testing.T) {
	s := newSim(t, 1, false, Options{})
	s.serve = func(_ *conn, command []string) (string, int64) {
		if command[0] == "EXEC" {
			return "*1\r\n:1\r\n", s.now + milli
		}
		return "+OK\r\n", s.now + milli
	}
	load := stepsLoad(t, `WATCH a, {wait: 10ms}, {transaction: [DECR a]}`, 1)
	load.Requests = 4
	load.Streams[0].Schedule = &every{milli, milli}
	s.begin(load)
	s.run()
	first, second := s.ended[1].Iteration, s.ended[3].Iteration
	if first.Nanos != 12*milli || first.HeldNanos != 11*milli || second.Nanos != 23*milli {
		t.Errorf("the iterations are %+v and %+v; the second must wait for the connection", first, second)
	}
}
