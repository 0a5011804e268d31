package keycopy

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/shell"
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

// emptiedRanges is emptiedShards for a backup, which does not say which shards it had. It returns the
// ranges in which more slots in a row have lost all their keys than chance explains.
func emptiedRanges(has, gone *perSlot) (slots SlotSet) {
	const chance = 1e-4
	var used, emptied float64
	for s := range has {
		used += float64(min(has[s]+gone[s], 1))
		if has[s] == 0 && gone[s] > 0 {
			emptied++
		}
	}
	for from := 0; from < len(has); from++ {
		to, inRow := from, 0
		for ; to < len(has) && has[to] == 0; to++ {
			inRow += min(gone[to], 1)
		}
		if inRow > 0 && used*math.Pow(emptied/used, float64(inRow)) < chance {
			slots = slots.with(setOf(slot.Range{First: slot.Slot(from), Last: slot.Slot(to - 1)}))
		}
		from = to
	}
	return slots
}

// seemsForeign reports whether a source is probably another server than the one that was
// copied before, given how many of the copied keys it has (common) and lacks (gone). A loop may
// fetch the backup of each server to one path, and two applications may share a few names.
func seemsForeign(proof backupfiles.Proof, common, gone int) bool {
	return common == 0 || (proof < backupfiles.SameID && gone >= max(fewShardKeys, fewKeysRatio*common))
}

// tidy deletes the keys that the copy has written earlier, but that the source no
// longer has. An interrupted copy then ends with the same result as one without
// an interruption. Keys that were copied with other filters stay, and so do
// those that others have written since.
//
// The target may have the last copy of a key that the source has lost. So tidy
// deletes nothing in slots whose source was restarted or has lost most of its
// keys, unless the copy has seen the command that emptied it (flushed). It counts
// these keys in c.lost.
func (c *copying) tidy(ctx context.Context, from Source, flushed bool) error {
	if c.Kinds != nil && !c.owned.leftSlots(otherFilters|borrowed).isEmpty() {
		c.warn(typeDeletesNone.New("with --type, keys that were copied before stay on the target, even if the source no longer has them"))
	}
	skipsTypes := c.Kinds != nil && !c.Follow
	if _, left := c.owned.counts(); left == 0 || skipsTypes || !c.may.update {
		return nil
	}
	defer c.warnOfKept()
	defer c.warnOfSpared()
	gone, goneBySlot, err := c.findGone(ctx, from)
	if err != nil || len(gone) == 0 {
		return err
	}
	if err := c.observeSource(ctx); err != nil { // its answers count only if it has not been restarted before them
		return err
	}
	_, isRunning := from.(running)
	if (!isRunning || c.facts.match == declared) && seemsForeign(c.relation.Proof, int(c.owned.common.Load()), len(gone)) {
		c.source.Suspect = allSlots
	}
	lacking := len(gone)
	maps.DeleteFunc(gone, func(_ uint64, mirrored bool) bool { return !mirrored })
	if kept := lacking - len(gone); kept > 0 {
		c.warn(restoredKeysKept.Newf("copied keys that this backup lacks stay on the target (%d), because with --on-conflict skip only "+
			"a backup at the same path deletes keys. To delete them, pass --log %s", kept, shell.Word(c.Log)))
	}
	suspect := c.source.Suspect
	if !flushed && c.Kinds == nil {
		suspect = suspect.with(emptiedShards(&c.source.Lineage, c.owned.bySlot(), goneBySlot))
	}
	if slices.Contains(c.Assume, AssumePartial) || c.relation.Partial {
		suspect = allSlots
	} else if !isRunning {
		suspect = suspect.with(emptiedRanges(c.owned.bySlot(), goneBySlot))
	}
	if slices.Contains(c.Assume, AssumeDeleted) || c.facts.lookalike { // which deletes nothing
		suspect = SlotSet{}
	}
	return c.journal.inGroups(func(name []byte) bool {
		at := c.owned.hash(name)
		if !gone[at] {
			return false
		}
		delete(gone, at)
		if s := slot.Of(name); suspect.has(s) {
			if !c.stale.has(s) { // otherwise the slot is read again first
				c.lost.add(name)
			}
			return false
		}
		return c.Kinds == nil // the log does not know the type of a key
	}, func(names [][]byte) error {
		names, err := c.deletable(ctx, names) // looks again, since findGone may have taken long
		if err != nil {
			return err
		}
		if c.may.spare {
			return c.spareKeys(names)
		}
		return c.deleteKeys(ctx, names)
	})
}

// findGone returns the hashes of the copied keys that the target has and the
// source lacks, and their number in each slot. It disowns keys that both lack.
// A restored key, which must stay, maps to false and counts in no slot. Keys that
// are already spared are no sign of a loss, so it only counts them in c.spared.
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
		if asked[at] || !c.owned.isLeft(name) || !c.picks(name) || c.unreadable(name) || c.owned.hasTie(name, borrowed) {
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
		for _, name := range names {
			if slices.Contains(c.Assume, AssumeDeleted) && c.owned.hasTie(name, otherFilters) {
				c.owned.addTie(name, givenUp)
			}
		}
		if there, err = c.to.askEach(ctx, wordExists, names); err != nil {
			return err
		}
		present, absent := split(names, there)
		if present, _, err = c.withoutOthers(ctx, present); err != nil {
			return err
		}
		for _, name := range present {
			if c.owned.hasTie(name, c.sparingTie()) {
				c.spared.add(name)
				continue
			}
			mirrored := c.may.spare || (c.may.delete && !c.owned.hasTie(name, otherPath))
			gone[c.owned.hash(name)] = mirrored
			if mirrored {
				bySlot[slot.Of(name)]++
			}
		}
		return c.forgetKeys(slices.DeleteFunc(absent, func(name []byte) bool { return c.owned.hasTie(name, otherFilters) }))
	})
	return gone, bySlot, err
}

// spareKeys leaves keys on the target that the run would otherwise delete.
func (c *copying) spareKeys(names [][]byte) error {
	for _, name := range names {
		c.owned.addTie(name, lacked)
		c.spared.add(name)
	}
	return c.recordLacked(names)
}

// sparingTie returns the tie of the keys that stay because of a guess, or 0 if the run may delete them.
func (c *copying) sparingTie() tie {
	if c.may.deleteLacked {
		return 0
	}
	return lacked
}

// warnOfSpared tells the user about the keys that stay because of a guess. The hint is
// not just --log, with which the keys of many nights would look like a loss of data. But a job
// must not keep --assume deleted, which also turns off the guard against an emptied source.
func (c *copying) warnOfSpared() {
	if c.spared.keys == 0 {
		return
	}
	c.warn(lackedKeysKept.Newf("copied keys that this backup lacks stay on the target (%d), such as %.200q, because "+
		"they may be another server's. If all backups are of one server, pass --log %s from now on, and --assume %s once",
		c.spared.keys, c.spared.example, shell.Word(c.Log), AssumeDeleted))
	c.spared = tally{}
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
// older data has again. It deletes those with a value that the copy wrote. The
// others may be a client's: it returns their names, unless the user keeps such keys.
func (c *copying) deleteReappeared(ctx context.Context) (others [][]byte, err error) {
	if c.target.Suspect.isEmpty() || !c.owned.hasDeleted() || !c.may.delete {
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
