package inspect_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes/scripted"
)

// pipelines is a client that records each pipeline.
type pipelines struct {
	redisclient.Client
	sent []int // the commands in each
}

func (p *pipelines) Send(ctx context.Context, batch redisclient.Batch) error {
	p.sent = append(p.sent, len(batch))
	return p.Client.Send(ctx, batch)
}

func TestSlotInfoAsksForRangesInAPipeline(t *testing.T) {
	for refusal, want := range map[string]string{
		"": "7-9 3",
		"ERR value is not an integer or out of range": "7 8 9 3",
		"ERR Invalid slot id":                         "7 8 9 3",
		"NOPERM no permissions":                       "",
	} {
		server := scripted.Start(t, 1, func(_ int, words []string) []byte {
			switch {
			case words[0] != "DFLYCLUSTER": // not even PING is needed
				return scripted.Unknown(words)
			case refusal != "" && slices.Contains(words, "7-9"):
				return resp.AppendError(nil, refusal)
			}
			return scripted.Fields(words[3:]...)
		})
		client := &pipelines{Client: redisclient.New(redisclient.Options{Addr: server.Nodes[0].Addr()})}
		asked, err := inspect.SlotInfo(t.Context(), client, []slot.Slot{7, 8, 9, 3}).StringSlice()
		if strings.Join(asked, " ") != want || (err != nil) != (want == "") || slices.Min(client.sent) != 3 {
			t.Errorf("refusal %q: asked for %q in pipelines of %v commands, error %v; want %q", refusal, asked, client.sent, err, want)
		}
		_ = client.Close()
	}
}
