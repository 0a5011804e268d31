package clustermap

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// Open is a slot that is moving between two nodes, or whose move was
// interrupted. Its keys may be on both nodes. If it moved to a third node, the
// keys on To would become unreachable.
type Open struct {
	Slot     slot.Slot
	From, To string // ids of the nodes
}

// OpenSlots returns the open slots in CLUSTER NODES or nodes.conf. A node lists
// only its own open slots. reporter is the id of the node that produced the
// text. If reporter is empty, the text does not show which slots are open.
func OpenSlots(text []byte) (open []Open, reporter string, err error) {
	text = nodesText(text)
	if !looksLikeNodes(text) {
		return nil, "", nil
	}
	number := 0
	for line := range bytes.Lines(text) {
		number++
		fields := strings.Fields(string(line))
		if len(fields) < fieldSlots || !slices.Contains(strings.Split(fields[fieldFlags], ","), "myself") {
			continue
		}
		reporter = fields[fieldID]
		for _, word := range fields[fieldSlots:] {
			if !strings.HasPrefix(word, "[") {
				continue
			}
			one, err := parseOpen(word, reporter)
			if err != nil {
				return nil, "", fmt.Errorf("line %d: %w", number, err)
			}
			open = append(open, one)
		}
	}
	return open, reporter, nil
}

// nodesText strips redis-cli's quotes or the RESP header from a text.
func nodesText(text []byte) []byte {
	text = []byte(NamePrimary(string(text)))
	trimmed := bytes.TrimSpace(text)
	if len(trimmed) > 0 && trimmed[0] == '"' {
		if plain, ok := resp.Unquote(nil, trimmed); ok {
			return bytes.TrimSpace(plain)
		}
	}
	if looksLikeNodes(trimmed) {
		return trimmed
	}
	if words, err := resp.Flatten(text); err == nil && len(words) == 1 {
		return []byte(words[0])
	}
	return trimmed
}

// parseOpen parses "[5->-id]", a slot that the reporting node is migrating
// away, or "[5-<-id]", a slot that it is importing.
func parseOpen(word, reporter string) (Open, error) {
	inner := strings.Trim(word, "[]")
	number, peer, leaves := strings.Cut(inner, "->-")
	open := Open{From: reporter, To: peer}
	if !leaves {
		number, peer, _ = strings.Cut(inner, "-<-")
		open = Open{From: peer, To: reporter}
	}
	n, err := strconv.ParseUint(number, 10, 16)
	if err != nil || n >= uint64(slot.DefaultCount) || peer == "" {
		return Open{}, fmt.Errorf("open slot %q: want [SLOT->-ID] or [SLOT-<-ID]", word)
	}
	open.Slot = slot.Slot(n)
	return open, nil
}
