package nodes

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

// Duplicates are keys of one name on both nodes of a move. They arise when MIGRATE
// breaks off, and when a replica that takes over has missed a deletion or lets
// clients write a key that had left. The owner's value is then the newer one,
// because the owner answers for every key that it has. That does not hold if
// the owner has loaded its value from an old snapshot.
//
// Nor need the newer value be whole. A Redis replica does not know of open slots, so once it
// has taken over, a write to a key that had left begins that key from nothing. For a string,
// that is mostly what the client meant. A collection would lose all of its earlier elements.

// uptimeSlack covers the rounding of a server's uptime to seconds.
const uptimeSlack = 2 * time.Second

// doubtOwner returns why the duplicates at a slot's owner may be the older ones, or "".
func (m *mover) doubtOwner(ctx context.Context, p *movingSlot, owner node) string {
	if !m.since.IsZero() {
		info, _ := owner.info(ctx, "server")
		seconds, err := info.Number("uptime_in_seconds").Get()
		if err != nil || time.Duration(seconds)*time.Second < time.Since(m.since)+uptimeSlack {
			return owner.Addr() + " may have restarted from an older snapshot since the move began"
		}
	}
	if p.busy {
		return "the destination may have got its own from somebody else"
	}
	return ""
}

// duplicate is a key with different values on the two nodes of a move.
type duplicate struct {
	key      string
	db       int
	isString bool   // on the node that does not own the slot
	number   string // its value there, if that is an integer: a counter can be corrected with it
}

func (d duplicate) String() string {
	text := fmt.Sprintf("%q in database %d", d.key, d.db)
	if d.number != "" {
		text += " (was " + d.number + ")"
	}
	return text
}

// nameDuplicates counts duplicates, and names the first of them.
func nameDuplicates(all []duplicate) string {
	const named = 20
	return human.Counted(len(all), "key") + ", such as " + strings.Join(lists.Map(all[:min(len(all), named)], duplicate.String), ", ")
}

// duplicatesDiffer is the error of duplicates of which neither may replace the other.
type duplicatesDiffer struct {
	owner, other string // addresses
	why          string
	keys         []duplicate
}

func (e duplicatesDiffer) Error() string {
	return fmt.Sprintf("%s and %s have different values of %s, and neither is replaced, because %s. "+
		"Clients read the values on %[1]s; where you want the other, DEL the key there first",
		e.owner, e.other, nameDuplicates(e.keys), e.why)
}

// ErrOverwritten means that strings which had moved gave way to those of a new primary.
var ErrOverwritten = errors.New("unless clients set them anew, they have lost earlier writes")

// checkDuplicates returns duplicatesDiffer if the owner's keys of an open slot must not replace
// those on the other node. If only strings differ after a failover, it notes them for overwrites.
func (m *mover) checkDuplicates(ctx context.Context, u *unfinished, owner, other node) error {
	why := m.doubtOwner(ctx, u.movingSlot, owner)
	if why == "" && (owner.ID == u.source || owner.ID == u.destination) {
		return nil
	}
	found, err := findDuplicates(ctx, owner, other, u.Slot)
	if err != nil || len(found) == 0 {
		return err
	}
	if why == "" && slices.ContainsFunc(found, func(d duplicate) bool { return !d.isString }) {
		why = "the first has taken over during the move, and may have only what clients wrote since"
	}
	if why != "" {
		return duplicatesDiffer{owner: owner.Addr(), other: other.Addr(), why: why, keys: found}
	}
	if m.overwritten[u.Slot] == nil {
		m.overwritten[u.Slot] = fmt.Errorf("slot %d: %s has taken over during the move, and its values replace the moved ones of %s; %w",
			u.Slot, owner.Addr(), nameDuplicates(found), ErrOverwritten)
	}
	return nil
}

// overwrites returns an error that wraps ErrOverwritten if checkDuplicates has noted strings.
func (m *mover) overwrites() error {
	return errors.Join(lists.Map(slices.Sorted(maps.Keys(m.overwritten)), func(s slot.Slot) error { return m.overwritten[s] })...)
}

// duplicatesAtOnce is the number of values that are compared in one round trip.
const duplicatesAtOnce = 20

// findDuplicates returns the keys of an open slot that have different values on its two nodes.
func findDuplicates(ctx context.Context, owner, other node, s slot.Slot) (found []duplicate, err error) {
	databases, err := other.databases(ctx)
	if err != nil {
		return nil, err
	}
	for _, db := range databases {
		keys, err := other.in(db).allKeys(ctx, s)
		if err != nil {
			return nil, err
		}
		for part := range slices.Chunk(keys, duplicatesAtOnce) {
			different, err := differentValues(ctx, owner, other, db, part)
			if err != nil {
				return nil, err
			}
			found = append(found, different...)
		}
	}
	return found, nil
}

// allKeys returns the names of a node's keys in a slot.
func (n node) allKeys(ctx context.Context, s slot.Slot) ([]string, error) {
	counts, err := n.countKeys(ctx, []slot.Slot{s})
	if err != nil || counts[0] == 0 {
		return nil, err
	}
	answers, err := n.listKeys(ctx, []slot.Slot{s}, int(counts[0]))
	if err != nil {
		return nil, err
	}
	return n.listedKeys(answers[0], s)
}

// differentValues returns the keys that both nodes hold, with different values.
func differentValues(ctx context.Context, owner, other node, db int, keys []string) (different []duplicate, err error) {
	owners, err := forEach(ctx, owner.in(db), keys, func(key string) []any { return []any{"DUMP", key} })
	if err != nil {
		return nil, err
	}
	for i, key := range keys {
		ours, err := owners[i].Text()
		if redisclient.HasCode(err, "ASK") || errors.Is(err, redisclient.ErrNil) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("node %s: DUMP: %w", owner.Addr(), err)
		}
		answers, err := other.in(db).pipeline(ctx, CallTimeout, [][]any{{"ASKING"}, {"DUMP", key}, {"ASKING"}, {"GET", key}})
		if err != nil {
			return nil, err
		}
		theirs, err := answers[1].Text()
		if err != nil && !errors.Is(err, redisclient.ErrNil) {
			return nil, fmt.Errorf("node %s: DUMP: %w", other.Addr(), err)
		}
		if err == nil && ours != theirs {
			value, err := answers[3].Text()
			d := duplicate{key: key, db: db, isString: err == nil}
			if _, err := strconv.ParseInt(value, 10, 64); err == nil {
				d.number = value
			}
			different = append(different, d)
		}
	}
	return different, nil
}
