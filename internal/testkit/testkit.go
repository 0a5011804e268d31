// Package testkit is the test kit of the module:
//
//   - [Long], [NoRace], [Linux] and [RealTime] declare in which runs of scripts/test a test takes part.
//   - [Timeout], [Context], [Eventually] and [Until] wait with a deadline.
//   - [Golden] compares output with a file, and the flag -rewrite updates the file.
//   - [ReadFile] and [ReadTree] read what a program has written.
//   - [Port] reserves a port for a server in another process, or for none.
//   - [Proxy] injects network faults, and [Certificate] makes the files for TLS.
//   - [Terminal] opens a pseudo-terminal, on Linux.
//
// A test program that links this package asks no name server.
//
// Real servers and the fixture that forms clusters are in internal/redis/peer, and a cluster as
// users have it in internal/redis/peer/staging. No product imports this package.
//
// # Tests that fail only for a fault
//
// A test with processes ends by a count or an event, and checks every exit code and read. It never
// repeats until it passes, or skips because it lost a race. Test verdicts and gates on stored
// records. What holds only on a quiet machine stands under [RealTime].
// "scripts/trials freeze 3 ./PACKAGE" must pass: it stops the tests and their servers for 2 s about
// every 6 s.
package testkit

import "testing"

// LongReason is what a test says when Long skips it. scripts/test counts such
// tests apart from those that lack a program.
const LongReason = "a long test, which -short leaves out"

// NoRaceReason begins what a test says when NoRace skips it.
const NoRaceReason = "not under the race detector"

// Long skips the test under -short, as scripts/test runs it without --all.
// Call it first in a test that takes more than about half a second of CPU time,
// or waits for more than two seconds.
func Long(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip(LongReason)
	}
}

// LongButRaced is like Long, but the race detector runs the test with the short ones.
func LongButRaced(t testing.TB) {
	t.Helper()
	if !RaceDetector {
		Long(t)
	}
}

// NoRace skips the test under the race detector, which otherwise runs every short test.
func NoRace(t testing.TB, why string) {
	t.Helper()
	if RaceDetector {
		t.Skip(NoRaceReason + ": " + why)
	}
}
