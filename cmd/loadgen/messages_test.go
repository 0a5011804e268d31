package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/app/engine"
	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/targets/products"
)

// A workload that publishes messages, and two lists of receivers for it.
// redisReceivers is for a real server, and includes consumers of streams.
// referenceReceivers is for the reference server.
const (
	messages = `
name: messages
keys: 60
value_size: "64"
families:
  - {name: news, key: "news:{%d}", type: channel, share: 2}
  - {name: events, key: "events:{%d}", type: stream, share: 1}
operations:
  - {command: PUBLISH}
  - {command: SPUBLISH}
`
	referenceReceivers = `
subscribers:
  - {command: SUBSCRIBE, connections: 20, channels: 4}
  - {command: SSUBSCRIBE, connections: 40, channels: 3}
`
	redisReceivers = `  - {command: "XADD {key} MAXLEN ~ 1000 * data {value}", name: XADD}
subscribers:
  - {command: SUBSCRIBE, connections: 20, channels: 4, nodes: any}
  - {command: SSUBSCRIBE, connections: 40, channels: 3}
consumers:
  - {group: workers, connections: 4, block: 100ms}
`
)

// TestMessagesArrive counts messages of every kind while slots move. It uses
// the reference cluster and a real one, each with both drivers.
func TestMessagesArrive(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	const gossiping = "gossiping"
	for _, target := range []string{products.Reference, gossiping, products.Redis} {
		for _, by := range []string{engine.DriverWire, engine.DriverGoRedis} {
			if target == gossiping && by != engine.DriverWire {
				continue // the other targets already cover both drivers
			}
			t.Run(fmt.Sprint(target, " ", by), func(t *testing.T) {
				text := messages + referenceReceivers
				args := []string{"--target", target, "--driver", by, "--nodes", "2", "--migrate", "20", "--timeout", testkit.Timeout.String(),
					"--rate", "600", "--requests", "900", "--warmup", "100ms", "-c", "8", "--files=false", "--format", "json", "--out", "run"}
				groups := 2
				switch target {
				case gossiping:
					args[1] = products.Reference
					args = append(args, "--control", "gossip")
					text = messages + strings.Replace(referenceReceivers, "channels: 4", "channels: 4, nodes: any", 1)
				case products.Redis:
					text, groups = messages+redisReceivers, 3
					args = append(args, "--binary", peer.Binary(t))
				}
				t.Parallel()
				p := start(t, append([]string{"run", "-w", workloadFile(t, text)}, args...)...)
				if code := p.wait(); code != exitOK {
					t.Fatalf("exit %d:\n%s", code, p.stderr.String())
				}
				r := p.record()
				if r.Totals.Errors != 0 || len(r.Deliveries) != groups {
					t.Fatalf("errors %v, deliveries %+v", r.Totals.ErrorKinds, r.Deliveries)
				}
				for _, d := range r.Deliveries {
					// Messages may be lost only if the slot
					// of their channel moved. On a busy
					// machine, more than a few may be lost.
					if d.Published < 100 || d.Lost == nil || d.Delivered+*d.Lost != d.Expected || (*d.Lost > 0 && d.Moved == 0) ||
						(testkit.RealTime(t) && *d.Lost > d.Expected/4) {
						t.Errorf("%s: %d published, %d of %d delivered, lost %v, %d moved", d.Name, d.Published, d.Delivered, d.Expected, d.Lost, d.Moved)
					}
					if d.Delay.Count != d.Delivered || d.Delay.P50 <= 0 || d.Response.Mean < d.Delay.Mean || d.DelayHDR == "" {
						t.Errorf("%s: delay %+v, response %+v", d.Name, d.Delay, d.Response)
					}
					if g := d.Group; g != nil && (g.Acknowledged != d.Delivered || g.LagEnd == nil || *g.LagEnd != 0) {
						t.Errorf("%s: consumer group %+v; want every delivery acknowledged and no lag at the end", d.Name, g)
					}
				}
			})
		}
	}
}

func workloadFile(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "workload.yaml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

// TestReceiversAreRefused runs a workload whose subscribers connect to any
// node. The run must be refused if the nodes of the reference cluster do not
// gossip, because they then do not forward messages to each other.
func TestReceiversAreRefused(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	text := messages + strings.Replace(referenceReceivers, "channels: 4", "channels: 4, nodes: any", 1)
	p := start(t, "run", "-w", workloadFile(t, text), "--rate", "500", "--duration", "500ms", "--nodes", "2")
	if code := p.wait(); code != exitUsage || !strings.Contains(p.stderr.String(), "nodes: any") {
		t.Errorf("exit %d:\n%s", code, p.stderr.String())
	}
}
