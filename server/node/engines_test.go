package node

import (
	"log/slog"
	"testing"

	"slotbench/internal/testkit"
	"slotbench/server"
)

// starter is a function that starts a node with the I/O engine under test, and
// returns its address.
type starter func(t *testing.T, change func(*server.Config), log ...*slog.Logger) (addr string)

// conformance holds the tests that every I/O engine must pass.
var conformance = []struct {
	name string
	test func(*testing.T, starter)
}{
	{"RepliesKeepTheirOrder", repliesKeepTheirOrder},
	{"LongPipeline", longPipeline},
	{"LargeRepliesInOnePipeline", largeRepliesInOnePipeline},
	{"ByteAtATime", byteAtATime},
	{"BigValuesAndTheirBuffers", bigValuesAndTheirBuffers},
	{"AnnouncedLengthTakesNoMemory", announcedLengthTakesNoMemory},
	{"ClientThatDoesNotRead", clientThatDoesNotRead},
	{"QueryBufferLimit", queryBufferLimit},
	{"MaxBulkIsConfigured", maxBulkIsConfigured},
	{"MaxClients", maxClients},
	{"Password", password},
	{"ClientListAndKill", clientListAndKill},
	{"HalfOpenAndVanishedClients", halfOpenAndVanishedClients},
	{"IdleClientIsClosed", idleClientIsClosed},
	{"KeysExpireUnread", keysExpireUnread},
	{"Floods", testFloods},
	{"ServingAllocatesNothing", servingAllocatesNothing},
	{"ProtocolErrorsAsRedis", protocolErrorsAsRedis},
	{"HTTPIsNoCommand", httpIsNotACommand},
}

func TestEngines(t *testing.T) {
	testkit.LongButRaced(t)
	for _, engine := range server.Engines() {
		start := func(t *testing.T, change func(*server.Config), log ...*slog.Logger) string {
			t.Helper()
			return startLogged(t, func(c *server.Config) {
				c.Engine = engine
				if change != nil {
					change(c)
				}
			}, append(log, nil)[0])
		}
		t.Run(engine, func(t *testing.T) {
			for _, row := range conformance {
				t.Run(row.name, func(t *testing.T) {
					if row.name != "ServingAllocatesNothing" { // it counts the allocations of the whole process
						t.Parallel()
					}
					row.test(t, start)
				})
			}
		})
	}
}
