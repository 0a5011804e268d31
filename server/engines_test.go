package server

import (
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"strings"
	"testing"

	"slotbench/internal/testkit"
	"slotbench/server/internal/command"
)

// starter starts a server on the engine that is being tested.
type starter func(t *testing.T, loops int, commands command.Config) *Server

// conformance holds the tests that every engine must pass as part of a server.
// Package node tests what clients see.
var conformance = []struct {
	name string
	test func(*testing.T, starter)
}{
	{"ConnectionsChangeLoops", connectionsChangeLoops},
	{"StateFollowsConnections", stateFollowsConnections},
	{"ParkedConnection", parkedConnection},
	{"PausedClientHangsUp", pausedClientHangsUp},
	{"TransactionsAreAtomic", transactionsAreAtomic},
	{"WatchedIncrementsAreNotLost", watchedIncrementsAreNotLost},
	{"QueuesBetweenLoops", queuesBetweenLoops},
	{"BlockedClientsHangUp", blockedClientsHangUp},
	{"SubscriberThatNeverReads", subscriberThatNeverReads},
	{"UnreadRepliesLeaveWithTheirClient", unreadRepliesLeaveWithTheirClient},
	{"RepliesHoldOnlyTheirOwnBytes", repliesHoldOnlyTheirOwnBytes},
	{"LargeValuesAreRepliedAsRead", largeValuesAreRepliedAsRead},
	{"LargeValuesWaitForTheirChanges", largeValuesWaitForTheirChanges},
	{"LargeValuesCountForTheOutputLimit", largeValuesCountForTheOutputLimit},
	{"MessagesPrecedeLaterReplies", messagesPrecedeLaterReplies},
	{"SubscribersComeAndGo", subscribersComeAndGo},
	{"SubscribersSeeOneOrder", subscribersSeeOneOrder},
	{"QueuedCommandsAreBounded", queuedCommandsAreBounded},
	{"LargeWorkLeavesOthersAlone", largeWorkLeavesOthersAlone},
	{"LargeWorkInTransactions", largeWorkInTransactions},
	{"LargeWorkInScripts", largeWorkInScripts},
	{"LargeWorkWakes", largeWorkWakes},
	{"ClientLeavesDuringLargeWork", clientLeavesDuringLargeWork},
	{"ManyWatchedKeys", manyWatchedKeys},
	{"ChangesPassBeforeReplies", changesPassBeforeReplies},
	{"ReplicasGetEveryChange", replicasGetEveryChange},
	{"UselessReplicasAreClosed", uselessReplicasAreClosed},
	{"ListensElsewhere", listensElsewhere},
	{"EndsWithItsGoroutines", endsWithItsGoroutines},
}

// allStacks returns the stacks of all goroutines.
func allStacks() string {
	text := make([]byte, 1<<20)
	return string(text[:runtime.Stack(text, true)])
}

// endsWithItsGoroutines stops a server while its connections are in various
// states, and checks that no goroutine leaks.
func endsWithItsGoroutines(t *testing.T, start starter) {
	t.Run("server", func(t *testing.T) { // the server stops when this subtest ends
		s := start(t, 2, command.Config{})
		s.connect(t).send("GET k")
		s.connect(t).send("BLPOP k 0\r\nPING\r\n")
		s.connect(t).send("SUBSCRIBE c\r\n")
		greedy := s.connect(t)
		greedy.send("SETRANGE big 2000000 x\r\n" + strings.Repeat("GET big\r\n", 20))
		other := s.connect(t)
		testkit.Until(t, "the large key exists", func() bool { return other.ask("EXISTS big", 1)[0] == ":1" })
	})
	for _, owned := range []string{"server.(*pipe)", "server.(*portable", "server.(*loop)"} {
		// A goroutine may still be running its last step after it has signalled
		// its end.
		testkit.Eventually(t, func() error {
			if stacks := allStacks(); strings.Contains(stacks, owned) {
				return fmt.Errorf("a goroutine of %s is left over:\n%s", owned, stacks)
			}
			return nil
		})
	}
}

func TestEngineIsChosen(t *testing.T) {
	config := DefaultConfig(1)
	config.Bind, config.Port, config.Engine = []string{"127.0.0.1"}, 0, "kqueue"
	if err := config.Validate(); err == nil || !strings.Contains(err.Error(), "io-engine: argument must be one of auto, epoll,") {
		t.Errorf("Validate with an unknown engine = %v, want an error that lists the engines", err)
	}
	s := startServer(t, 1, command.Config{})
	if s.engine != Engines()[0] {
		t.Errorf("auto chose %s, want %s", s.engine, Engines()[0])
	}
}

// TestRefusedEngine starts a server on a system that refuses the preferred
// engine. The server must use the next one.
func TestRefusedEngine(t *testing.T) {
	defer func(before []system) { systems = before }(systems)
	refuse := func() error { return errors.New("operation not permitted") }
	systems = []system{{"epoll", refuse, nil}, {"portable", probePortable, openPortable}}
	if s := startServer(t, 1, command.Config{}); s.engine != "portable" {
		t.Errorf("auto chose %s, want portable", s.engine)
	}
	config := DefaultConfig(1)
	config.Engine = "epoll"
	const want = "--io-engine epoll: the system refuses it: operation not permitted"
	if s, err := Listen(config, slog.New(slog.DiscardHandler)); err == nil || err.Error() != want {
		t.Errorf("%v, %v; want %q", s, err, want)
	}
}

func TestEngines(t *testing.T) {
	for _, engine := range Engines() {
		start := func(t *testing.T, loops int, commands command.Config) *Server {
			t.Helper()
			return startOn(t, engine, loops, commands)
		}
		t.Run(engine, func(t *testing.T) {
			for _, row := range conformance {
				t.Run(row.name, func(t *testing.T) { row.test(t, start) })
			}
		})
	}
}
