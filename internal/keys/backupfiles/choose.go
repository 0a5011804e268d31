package backupfiles

import (
	"slices"

	"slotbench/internal/base/lists"
)

// chooseBackup keeps the saves that the user has named, and one backup of all others.
func (v *Inventory) chooseBackup() {
	var kept, found []*Save
	argument := func(s *Save) string { return s.argument }
	for _, own := range lists.GroupBy(backup(v.Saves), argument) {
		if len(own) == 1 || own[0].named { // a file, or the data folder of one server
			kept = append(kept, own...)
		} else {
			found = append(found, own...)
		}
	}
	var others []backup
	var chosen backup
	v.shards = shardsOf(v.Saves)
	shards := shardsOf(found)
	for _, b := range rank(findBackups(found), shards) {
		// Each of several servers may come with its own older saves.
		ofFurtherServers := len(lists.GroupBy(slices.Concat(chosen, b), argument)) == len(lists.GroupBy(chosen, argument))+len(b)
		if chosen == nil || ofFurtherServers {
			chosen = append(chosen, b...)
		} else {
			others = append(others, b)
		}
	}
	kept = bestOfEachShard(append(kept, chosen...))
	others = filtered(others, func(b backup) bool { return !b.isSupersededBy(kept, shards) })
	for _, s := range without(v.Saves, kept...) {
		if s.fate = superseded; s.replica {
			s.fate = ofReplica
		}
		if at := slices.IndexFunc(kept, s.yieldsTo); at >= 0 {
			v.Notices.Addf(Duplicate, "%s is left out: it %s %s.", s.name, sameShardProof(s, kept[at]), kept[at].name)
		}
	}
	for _, s := range slices.Concat(others...) {
		s.fate = ofOtherBackup
	}
	v.forgetLeftOut()
	if len(others) > 0 {
		v.Notices.Add(Ambiguous.New(v.describeChoice(chosen, others)))
	}
	v.checkOverlap()
}

// rank returns the backups without replicas, the best first: a whole one before one that lacks a shard, and then the latest.
func rank(backups []backup, shards backup) []backup {
	var whole, partial []backup
	for _, b := range backups {
		if b = bestOfEachShard(b); len(b) > 0 && b.covers(shards) {
			whole = append(whole, b)
		} else if len(b) > 0 {
			partial = append(partial, b)
		}
	}
	laterFirst := func(a, b backup) int { return compareBackups(b, a) }
	slices.SortStableFunc(whole, laterFirst)
	slices.SortStableFunc(partial, laterFirst)
	return append(whole, partial...)
}

// compareBackups orders backups from old to new: as most of their shards are, or else as their latest saves.
func compareBackups(a, b backup) (order int) {
	for _, own := range a {
		if at := slices.IndexFunc(b, own.isOfSameShard); at >= 0 {
			order += byAge(own, b[at])
		}
	}
	if order != 0 {
		return order
	}
	return byAge(slices.MaxFunc(a, byAge), slices.MaxFunc(b, byAge))
}

// bestOfEachShard leaves out copies, replicas and older saves, as far as the evidence shows them.
func bestOfEachShard(saves []*Save) (kept []*Save) {
	for _, s := range saves {
		if !slices.ContainsFunc(kept, s.yieldsTo) {
			kept = append(slices.DeleteFunc(kept, func(other *Save) bool { return other.yieldsTo(s) }), s)
		}
	}
	return kept
}

// isSupersededBy reports whether the evidence shows that nobody would want a backup instead of the kept saves.
// That they are of the same shards does not. But if one job has saved all primaries and all replicas, it does not matter
// that some of either are ahead.
func (b backup) isSupersededBy(kept []*Save, shards backup) bool {
	whole := b.covers(shards)
	return !slices.ContainsFunc(b, func(s *Save) bool {
		return !slices.ContainsFunc(kept, func(k *Save) bool {
			return s.yieldsTo(k) || (whole && (s.isSucceededBy(k) || (s.sharesHistory(k) && s.isOfMoment(k))))
		})
	})
}

// checkOverlap warns of a save if most of its keys are in the earlier ones. After a resharding, several nodes have them.
func (v *Inventory) checkOverlap() {
	for i, s := range v.Saves {
		var nearest *Save
		var held, holds, largest float64
		for _, other := range v.Saves[:i] {
			if !overlap(s, other) || s.isOfOtherCluster(other) {
				continue
			}
			share := s.shareIn(other)
			held += share
			holds = max(holds, other.shareIn(s))
			if share >= largest {
				nearest, largest = other, share
			}
		}
		if max(held, holds) >= most {
			v.Notices.Addf(Overlap, "%s has keys of %s, and they count twice. It may be a replica or an older save%s.",
				s.name, nearest.name, v.advise("to leave it out", without(v.Saves, s)))
		}
	}
}
