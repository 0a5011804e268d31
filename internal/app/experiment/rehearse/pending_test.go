package rehearse

import (
	"path/filepath"
	"slices"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/slot"
)

// Valkey sizes pending entries exactly, so there only a rehearsal needs their number.
func TestEverySourceTellsThePendingEntriesOfABigKey(t *testing.T) {
	peer.Each(t, peer.Servers, func(t *testing.T, server *peer.Server) {
		dir := t.TempDir()
		addr := server.Start(t, "--dir", dir, "--dbfilename", "queue.rdb")
		client := peer.Dial(t, addr)
		client.Text("EVAL", `for i = 1, 10000 do redis.call('XADD', KEYS[1], '*', 'job', i) end
			for g = 1, 2 do
				redis.call('XGROUP', 'CREATE', KEYS[1], g, 0)
				redis.call('XREADGROUP', 'GROUP', g, 'w', 'STREAMS', KEYS[1], '>')
			end
			return 0`, "1", "jobs")
		client.Text("SAVE")
		for _, input := range []string{"redis://" + addr, filepath.Join(dir, "queue.rdb")} {
			e := &Experiment{Inputs: []string{input}, From: 3, To: 4, Rate: 1000}
			from, err := e.readSource(t.Context(), silent{})
			if err != nil {
				t.Fatal(err)
			}
			placed := placedIn(from.templates, slices.Repeat([]bool{true}, int(slot.DefaultCount)))
			big := chooseBigKeys(placed, from.summary.Heavy.ByBytes, 1e9)
			if len(big) != 1 || big[0].Pending != 20000 {
				t.Fatalf("%s: the big keys are %+v, want one with 20,000 pending entries", input, big)
			}
			if built := big[0].built(from.summary.Estimator()); float64(built.Bytes) > big[0].Bytes/2 {
				t.Errorf("%s: %d of %.0f bytes are built as values, although most are pending entries", input, built.Bytes, big[0].Bytes)
			}
		}
	})
}
