package pushed

import (
	"context"
	"fmt"
	"strings"

	"slotbench/internal/slot"
)

// Finished is the state of a migration after its destination has begun to serve
// the slots, but before a configuration contains the new owner.
const Finished = "FINISHED"

// Migration is a migration as reported by one of its two nodes.
type Migration struct {
	Incoming bool
	Peer     string // id of the other node
	State    string // CONNECTING, SYNC, ERROR, FATAL or Finished
	Message  string // the reason for its last failure, or ""
	Ranges   []slot.Range
}

// Migrations returns the migrations that a node lists. It leaves out those that
// a configuration has closed. Older versions do not report the ranges of slots.
func (c *Cluster) Migrations(ctx context.Context, node int) ([]Migration, error) {
	answer, err := c.Do(ctx, node, "DFLYCLUSTER", "SLOT-MIGRATION-STATUS")
	if err != nil {
		return nil, err
	}
	found, err := parseMigrations(answer)
	if err != nil {
		return nil, fmt.Errorf("node %s: SLOT-MIGRATION-STATUS: %w", c.List()[node].Addr(), err)
	}
	return found, nil
}

// parseMigrations parses a list of migrations. Each entry has these fields:
// direction, other node, state, keys, error or "0", and the ranges as "[0, 9],
// [20, 20]".
func parseMigrations(answer any) ([]Migration, error) {
	list, ok := answer.([]any)
	if !ok {
		return nil, fmt.Errorf("the answer is no list")
	}
	found := make([]Migration, 0, len(list))
	for _, entry := range list {
		fields, _ := entry.([]any)
		if len(fields) < 5 {
			return nil, fmt.Errorf("an entry has %d fields, want 5 or more", len(fields))
		}
		m := Migration{Incoming: fields[0] == "in", Peer: fmt.Sprint(fields[1]), State: fmt.Sprint(fields[2])}
		if message := fmt.Sprint(fields[4]); message != "0" {
			m.Message = message
		}
		if len(fields) > 5 {
			var err error
			if m.Ranges, err = parseBracketed(fmt.Sprint(fields[5])); err != nil {
				return nil, err
			}
		}
		found = append(found, m)
	}
	return found, nil
}

// parseBracketed parses "[0, 9], [20, 20]".
func parseBracketed(text string) ([]slot.Range, error) {
	var ranges []slot.Range
	for part := range strings.SplitSeq(text, "]") {
		part = strings.Trim(part, ", [")
		if part == "" {
			continue
		}
		first, last, _ := strings.Cut(part, ", ")
		parsed, err := slot.ParseRanges(first+"-"+last, slot.DefaultCount)
		if err != nil || len(parsed) != 1 {
			return nil, fmt.Errorf("%q are no slot ranges", text)
		}
		ranges = append(ranges, parsed[0])
	}
	return ranges, nil
}
