package inventory

import (
	"slices"
)

// chooseBackup keeps the saves that the user has named, and one backup of all others.
func (v *Inventory) chooseBackup() {
	relate(v.Saves)
	var kept, found []*Save
	for _, own := range groupBy(v.Saves, func(s *Save) string { return s.argument }) {
		if len(own) == 1 || own[0].named { // a file, or the data folder of one server
			kept = append(kept, own...)
		} else {
			found = append(found, own...)
		}
	}
	var others []backup
	var chosen backup
	for _, b := range rank(findBackups(found), found) {
		// Each of several servers may come with its own older saves.
		ofFurtherServer := len(b) == 1 && !slices.ContainsFunc(kept, func(s *Save) bool { return s.argument == b[0].argument })
		if chosen == nil || ofFurtherServer {
			kept = append(kept, b...)
			chosen = append(chosen, b...)
		} else {
			others = append(others, b)
		}
	}
	kept = bestOfEachShard(kept)
	others = filtered(others, func(b backup) bool { return !b.isSupersededBy(kept, found) })
	for _, s := range v.Saves {
		if !slices.Contains(kept, s) {
			v.leaveOut(s, kept)
		}
	}
	for _, s := range slices.Concat(others...) {
		s.fate = ofOtherBackup
	}
	if len(others) > 0 {
		v.Notices.Add(Ambiguous.New(v.describeChoice(chosen, others)))
	}
	v.forgetLeftOut()
	v.checkOverlap()
}

// rank returns the backups without replicas, the best first: a whole one before one that lacks a shard, and then the latest.
func rank(backups []backup, all []*Save) []backup {
	var whole, partial []backup
	for _, b := range backups {
		if b = bestOfEachShard(b); len(b) > 0 && b.covers(all) {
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

// compareBackups orders backups from old to new: by the offsets and epochs of most shards, or else by time.
func compareBackups(a, b backup) (order int) {
	for _, own := range a {
		if other := own.kinAmong(b); other != nil {
			order += compareLineage(own, other)
		}
	}
	if order != 0 {
		return order
	}
	return compareAge(slices.MaxFunc(a, compareAge), slices.MaxFunc(b, compareAge))
}

func (s *Save) kinAmong(saves []*Save) *Save {
	if at := slices.IndexFunc(saves, func(other *Save) bool { return s.to(other).kin }); at >= 0 {
		return saves[at]
	}
	return nil
}

// bestOfEachShard leaves out copies, replicas and older saves, as far as facts prove them.
func bestOfEachShard(saves []*Save) (kept []*Save) {
	for _, s := range saves {
		isKin := func(other *Save) bool { return s.to(other).kin }
		if !slices.ContainsFunc(kept, func(other *Save) bool { return isKin(other) && !s.isAheadOf(other) }) {
			kept = append(slices.DeleteFunc(kept, isKin), s)
		}
	}
	return kept
}

// isSupersededBy reports whether facts show that nobody would want a backup instead of the kept saves. That is
// open if it has later data, and was passed over only because it lacks a shard.
func (b backup) isSupersededBy(kept, all []*Save) bool {
	whole := b.covers(all)
	return !slices.ContainsFunc(b, func(s *Save) bool {
		kin := s.kinAmong(kept)
		return kin == nil || (!whole && s.isAheadOf(kin))
	})
}

func (v *Inventory) leaveOut(s *Save, kept []*Save) {
	if s.fate = superseded; s.replica {
		s.fate = ofReplica
	}
	if kin := s.kinAmong(kept); kin != nil && !s.isAheadOf(kin) {
		v.Notices.Addf(Duplicate, "%s is left out: it %s %s.", s.name, kinship(s, kin), kin.name)
	}
}

// checkOverlap warns of a save if most of its keys are in the earlier ones. After a resharding, several nodes have them.
func (v *Inventory) checkOverlap() {
	for i, s := range v.Saves {
		var nearest *Save
		var held, holds, largest float64
		for _, other := range v.Saves[:i] {
			if r := s.to(other); !r.overlap || r.foreign {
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
			v.Notices.Addf(Overlap, "%s has keys of %s, and they count twice. If it is a replica or an older save, leave it out.", s.name, nearest.name)
		}
	}
}
