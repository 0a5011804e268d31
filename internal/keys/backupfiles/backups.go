package backupfiles

import (
	"cmp"
	"slices"

	"slotbench/internal/base/lists"
)

// A backup is one server's save, or saves that belong together: the nodes of a cluster, or standalone servers.
//
// Facts tell which saves cannot be of one backup: those of two clusters, two of one server, and nodes
// whose slots overlap. But no file says which others were saved with it. So saves that conflict are
// divided by time or name, and the slots test each division: its parts should be whole.
// That is an inference, and choose.go warns unless the evidence shows the other backups to be older.
type backup []*Save

func contradict(a, b *Save) bool {
	return (a.isOfSameShard(b) && !a.isCopyOrReplicaOf(b)) || a.isOfOtherCluster(b)
}
func conflict(a, b *Save) bool { return contradict(a, b) || (overlap(a, b) && !a.isOfSameShard(b)) }

// anyPair ends at the first pair that it finds, so a long series costs no more than two backups.
func anyPair(saves []*Save, are func(a, b *Save) bool) bool {
	var earlier []*Save
	for _, a := range saves {
		if slices.ContainsFunc(earlier, a.isCopyOf) {
			continue
		}
		if slices.ContainsFunc(earlier, func(b *Save) bool { return are(a, b) }) {
			return true
		}
		earlier = append(earlier, a)
	}
	return false
}

func isOneBackup(saves []*Save) bool {
	d := divisionOf(saves)
	return !anyPair(saves, conflict) || (d.isScattered() && !anyPair(saves, contradict)) || areStandaloneServers(saves)
}

// areStandaloneServers reports whether saves are of different servers outside a cluster, which were saved together: as
// behind a proxy, or with sharding in the client. Only a replica shares a key with another of them.
func areStandaloneServers(saves []*Save) bool {
	if len(byTime(saves)) > 1 || slices.ContainsFunc(saves, func(s *Save) bool { return s.id != "" || s.header.Cluster || !s.isRoughlyTimed() }) {
		return false
	}
	return !anyPair(saves, func(a, b *Save) bool {
		shared, _ := a.live.within(&b.live)
		sharedOnce, _ := a.ever.within(&b.ever)
		d := divisionOf([]*Save{a, b})
		ofTwoDays := a.series == b.series && a.day() != b.day()
		return !a.sharesHistory(b) && (shared+sharedOnce > 0 || ofTwoDays || d.isScattered() || haveOwnSlots(a, b))
	})
}

// shardsOf returns one save for each shard. After a resharding, it has those of the finer division.
func shardsOf(saves []*Save) (shards backup) {
	narrowerFirst := func(a, b *Save) int { return cmp.Compare(a.used.to-a.used.from, b.used.to-b.used.from) }
	for _, s := range slices.SortedStableFunc(slices.Values(saves), narrowerFirst) {
		if s.keys > 0 && !shards.covers(backup{s}) {
			shards = append(shards, s)
		}
	}
	return shards
}

// covers reports whether a backup has a counterpart of each of some shards.
func (b backup) covers(shards backup) bool {
	return !slices.ContainsFunc(shards, func(s *Save) bool {
		return !slices.ContainsFunc(b, func(own *Save) bool { return own == s || overlap(s, own) || s.isOfSameShard(own) })
	})
}

// findBackups divides saves into backups.
func findBackups(saves []*Save) (found []backup) {
	if isOneBackup(saves) {
		if runs := runsBy(saves, func(s *Save) string { return stampIn(s.folder()) }); runs != nil {
			return runs
		}
		return []backup{saves}
	}
	parts := divide(saves)
	if parts == nil {
		return latestFirst(saves)
	}
	for _, part := range parts {
		found = append(found, findBackups(part)...)
	}
	return found
}

// divide returns the first division whose parts are all whole, or else the first with a whole part. If there is none, it returns
// the first without a conflict, since joining its parts would fill the gap of one backup with a shard of another. It may return nil.
func divide(saves []*Save) (partly []backup) {
	shards := shardsOf(saves)
	var incomplete []backup
	for _, parts := range divisions(saves) {
		switch whole := filtered(parts, func(b backup) bool { return b.covers(shards) }); {
		case len(parts) < 2:
		case len(whole) == len(parts):
			return parts
		case partly == nil && len(whole) > 0:
			partly = parts
		case incomplete == nil && len(parts) < len(saves) && !slices.ContainsFunc(parts, func(b backup) bool { return anyPair(b, conflict) }):
			incomplete = parts
		}
	}
	lacksReplica := func(s *Save) bool {
		return !slices.ContainsFunc(saves, func(other *Save) bool { return other != s && s.isOfMoment(other) && s.isOfSameShard(other) })
	}
	if partly == nil && slices.ContainsFunc(saves, lacksReplica) { // or else they are hosts, each with some primaries and the replicas of others
		return incomplete
	}
	return partly
}

// divisions returns the ways in which users keep backups apart, in the order of the evidence: by time, by date, and by each word of the names.
func divisions(saves []*Save) [][]backup {
	all := [][]backup{byTime(saves), lists.GroupBy(backup(saves), (*Save).day)}
	for i := range slices.Max(lists.Map(saves, func(s *Save) int { return len(s.words) })) {
		all = append(all, lists.GroupBy(backup(saves), func(s *Save) string { return pieceAt(s.words, i) }))
	}
	return all
}

func pieceAt(pieces []string, i int) string {
	if i < len(pieces) {
		return pieces[i]
	}
	return ""
}

// runsBy groups saves by a label if that looks like the name of a run: some saves share it, and
// those with different labels are not of one moment. Otherwise it returns nil.
func runsBy(saves []*Save, labelOf func(*Save) string) []backup {
	runs := lists.GroupBy(backup(saves), labelOf)
	if len(runs) < 2 || len(runs) == len(saves) {
		return nil
	}
	for i, run := range runs {
		for _, other := range slices.Concat(runs[:i]...) {
			if slices.ContainsFunc(run, func(s *Save) bool { return s.isOfMoment(other) || min(s.savedUnix(), other.savedUnix()) == 0 }) {
				return nil
			}
		}
	}
	return runs
}

// latestFirst gives each save to the first backup that has room for it. It serves where nothing keeps
// backups apart, as when a dead primary's dump lies among the current ones.
func latestFirst(saves []*Save) (found []backup) {
	for _, s := range slices.Backward(slices.SortedStableFunc(slices.Values(saves), byAge)) {
		at := slices.IndexFunc(found, func(b backup) bool {
			return !slices.ContainsFunc(b, func(own *Save) bool { return conflict(s, own) && !s.yieldsTo(own) })
		})
		if at < 0 {
			at = len(found)
			found = append(found, nil)
		}
		found[at] = append(found[at], s)
	}
	return found
}

func byAge(a, b *Save) int {
	order, _ := compareSaves(a, b)
	return order
}

// filtered returns a copy with the wanted items.
func filtered[T any](items []T, wanted func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !wanted(item) })
}

func without(saves []*Save, unwanted ...*Save) []*Save {
	return filtered(saves, func(s *Save) bool { return !slices.Contains(unwanted, s) })
}

func (b backup) keys() uint64 { return lists.SumOf(b, func(s *Save) uint64 { return s.keys }) }
