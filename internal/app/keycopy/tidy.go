package keycopy

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"slotbench/internal/redis/slot"
)

// perSlot holds a number of keys for each slot.
type perSlot [slot.DefaultCount]int

func (n *perSlot) sum(slots SlotSet) (keys int) {
	for s := range slot.Slot(slot.DefaultCount) {
		if slots.has(s) {
			keys += n[s]
		}
	}
	return keys
}

// The limits for missing keys that suggest a loss of data.
const (
	manyKeys     = 1000 // more than these, if they are more than the source still has
	fewShardKeys = 10   // at least these, if they are fewKeysRatio times as many as it, or one of its nodes, still has
	fewKeysRatio = 4
)

// emptied reports whether a source has probably lost its data, given how many
// keys it holds (has) and how many copied keys it no longer holds (gone).
func emptied(has, gone int) bool {
	return has == 0 || gone > max(manyKeys, has) || gone >= max(fewShardKeys, fewKeysRatio*has)
}

// emptiedShards returns the slots in which so many keys are gone that the source
// has probably lost them.
func emptiedShards(source *Lineage, has, gone *perSlot) (slots SlotSet) {
	if emptied(has.sum(allSlots), gone.sum(allSlots)) {
		return allSlots
	}
	for _, o := range source.Origins {
		if missing := gone.sum(o.Slots); missing >= fewShardKeys && emptied(has.sum(o.Slots), missing) {
			slots = slots.with(o.Slots)
		}
	}
	if gone.sum(source.OwnerLeft) > has.sum(source.OwnerLeft) {
		slots = slots.with(source.OwnerLeft)
	}
	return slots
}

// mayDelete reports whether the run may delete a copied key that the source lacks. Without the
// user's word, it must have written the key itself, or have followed it on the source.
func (c *copying) mayDelete(name []byte) bool {
	return c.Delete || !c.continues || (c.following && !c.owned.isInherited(name))
}

// tidy deals with the keys that the copy has written earlier, but that the source no longer
// has. It deletes them if it may, and otherwise counts them in c.surplus. Keys that others
// have written since are the target's own.
//
// The target may have the last copy of a key that the source has lost. So tidy
// deletes nothing in slots whose source was restarted or has lost most of its
// keys, unless the copy has seen the command that emptied it (flushed). It counts
// these keys in c.lost.
func (c *copying) tidy(ctx context.Context, from Source, flushed bool) error {
	if _, left := c.owned.counts(); left == 0 || c.onlyAdds {
		return nil
	}
	defer c.warnOfKept()
	gone, goneBySlot, err := c.findGone(ctx, from)
	if err != nil || len(gone) == 0 {
		return err
	}
	if err := c.observeSource(ctx); err != nil { // its answers count only if it has not been restarted before them
		return err
	}
	suspect := c.source.Suspect
	if !flushed {
		suspect = suspect.with(emptiedShards(&c.source.Lineage, c.owned.bySlot(), goneBySlot))
	}
	if slices.Contains(c.Assume, AssumeDeleted) {
		suspect = SlotSet{}
	}
	return c.journal.inGroups(func(name []byte) bool {
		at := c.owned.hash(name)
		if !gone[at] {
			return false
		}
		delete(gone, at)
		s := slot.Of(name)
		switch {
		case !suspect.has(s) && c.mayDelete(name):
			return true
		case c.stale.has(s): // the slot is read again first
		case suspect.has(s) && (c.mayDelete(name) || c.OnConflict != Skip):
			c.lost.add(name)
		default:
			c.surplus.add(name)
		}
		return false
	}, func(names [][]byte) error {
		names, err := c.deletable(ctx, names) // looks again, since findGone may have taken long
		if err != nil {
			return err
		}
		return c.deleteKeys(ctx, names)
	})
}

// findGone returns the hashes of the copied keys that the target has and the
// source lacks, and their number in each slot. It disowns keys that both lack.
func (c *copying) findGone(ctx context.Context, from Source) (gone map[uint64]bool, bySlot *perSlot, err error) {
	holds, done, err := from.holds(ctx)
	if err != nil {
		return nil, nil, err
	}
	defer done()
	gone = map[uint64]bool{}
	bySlot = new(perSlot)
	asked := map[uint64]bool{}
	err = c.journal.inGroups(func(name []byte) bool {
		at := c.owned.hash(name)
		if asked[at] || !c.owned.isLeft(name) || !c.picks(name) || c.unreadable(name) {
			return false
		}
		asked[at] = true
		return true
	}, func(names [][]byte) error {
		there, err := holds(names)
		if err != nil {
			return err
		}
		_, names = split(names, there)
		if there, err = c.to.askEach(ctx, wordExists, names); err != nil {
			return err
		}
		present, absent := split(names, there)
		if present, _, err = c.withoutOthers(ctx, present); err != nil {
			return err
		}
		for _, name := range present {
			gone[c.owned.hash(name)] = true
			bySlot[slot.Of(name)]++
		}
		return c.forgetKeys(absent)
	})
	return gone, bySlot, err
}

// split divides names by their replies to EXISTS.
func split(names [][]byte, there []int64) (present, absent [][]byte) {
	for n, name := range names {
		if there[n] == 0 {
			absent = append(absent, name)
		} else {
			present = append(present, name)
		}
	}
	return present, absent
}

// deleteKeys deletes keys of the copy on the target.
func (c *copying) deleteKeys(ctx context.Context, names [][]byte) error {
	if c.DryRun {
		for _, name := range names {
			c.wouldBeGone[string(name)] = true
		}
		c.count.Deleted.Add(int64(len(names)))
		return nil
	}
	if _, err := c.erase(ctx, names); err != nil {
		return err
	}
	return c.forgetKeys(names)
}

// erase is the only way in which a copy deletes keys of the target. It saves them in
// the snapshot first, and counts them. It returns the reply to DEL for each.
func (c *copying) erase(ctx context.Context, names [][]byte) ([]int64, error) {
	if err := c.keepBeforeDeleting(ctx, names); err != nil {
		return nil, err
	}
	deleted, err := c.to.askEach(ctx, wordDelete, names)
	if err != nil {
		return nil, fmt.Errorf("delete keys that the source no longer has: %w", err)
	}
	for _, keys := range deleted { // 0 if the key has just expired
		c.count.Deleted.Add(keys)
		c.keyCount.added.Add(-keys)
	}
	return deleted, nil
}

// forgetKeys records that keys of the copy no longer exist.
func (c *copying) forgetKeys(names [][]byte) error {
	var keys []LogKey
	for _, name := range names {
		c.owned.forget(name)
		keys = append(keys, LogKey{Name: name})
	}
	return c.journal.record(EventDeleted, "", keys...)
}

// deleteReappeared looks for keys that the copy had deleted, and that a target with
// older data has again. It deletes those with a value that the copy wrote, or leaves them to
// tidy if it may not. The others may be a client's: it returns their names, unless the user keeps such keys.
func (c *copying) deleteReappeared(ctx context.Context) (others [][]byte, err error) {
	if c.target.Suspect.isEmpty() || !c.owned.hasDeleted() || c.onlyAdds {
		return nil, nil
	}
	sent := map[string][]version{}
	err = c.journal.earlier(func(k LogKey) error {
		if c.owned.wasDeleted(k.Name) && c.target.Suspect.has(slot.Of(k.Name)) && c.picks(k.Name) {
			sent[string(k.Name)] = append(sent[string(k.Name)], k.version())
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	for group := range slices.Chunk(slices.Sorted(maps.Keys(sent)), namesAtOnce) {
		names := bytesOf(group)
		there, err := c.to.askEach(ctx, wordExists, names)
		if err != nil {
			return nil, err
		}
		var ours [][]byte
		present, _ := split(names, there)
		err = c.lookAtEach(ctx, present, func(name []byte, s *targetValue) {
			switch who := authorOf(s, sent[string(name)], true); {
			case who == byCopy && !c.mayDelete(name):
				c.owned.revive(name)
			case who == byCopy:
				ours = append(ours, name)
			case who != byNobody && c.OnConflict != Skip:
				others = append(others, name)
			}
		})
		if err != nil {
			return nil, err
		}
		if err := c.deleteKeys(ctx, ours); err != nil {
			return nil, err
		}
	}
	return others, nil
}

func bytesOf(names []string) [][]byte {
	all := make([][]byte, len(names))
	for n, name := range names {
		all[n] = []byte(name)
	}
	return all
}
