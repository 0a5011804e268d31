package inventory

import (
	"cmp"
	"iter"
	"math"
	"regexp"
	"slices"

	"slotbench/internal/base/lists"
)

// A backup is one server's save, or saves with disjoint slots that belong together.
//
// Facts tell which saves cannot be of one backup: those of two clusters, two of one server, and those
// whose slots overlap. But no file says which others were saved with it. So saves that conflict are
// divided by time, folder, name or size, and the slots test each division: its parts should be whole.
// That is an inference, and choose.go warns unless facts prove the other backups to be older.
type backup []*Save

// relation is what the facts say about two saves.
type relation struct {
	overlap bool // as in overlap
	kin     bool // as in kinship
	twins   bool // kin that one backup may hold: identical files, or a primary and its replica
	foreign bool // of different clusters
}

func (r relation) contradicts() bool { return r.foreign || (r.kin && !r.twins) }
func (r relation) conflicts() bool   { return r.contradicts() || (r.overlap && !r.kin) }

// relate finds the relations of all pairs.
func relate(saves []*Save) {
	for i, a := range saves {
		a.index = i
		a.relations = make([]relation, len(saves))
		for j, b := range saves[:i] {
			r := relation{overlap: overlap(a, b), kin: kinship(a, b) != "", foreign: a.isOfOtherCluster(b)}
			r.twins = r.kin && (a.isCopyOf(b) || (a.id != "" && b.id != "" && a.id != b.id))
			a.relations[j], b.relations[i] = r, r
		}
	}
}

func (s *Save) to(other *Save) relation { return s.relations[other.index] }

func anyPair(saves []*Save, has func(relation) bool) bool {
	for i, a := range saves {
		if slices.ContainsFunc(saves[:i], func(b *Save) bool { return has(a.to(b)) }) {
			return true
		}
	}
	return false
}

// covers reports whether a backup has a counterpart of each save with keys, so that it lacks no shard of theirs.
func (b backup) covers(saves []*Save) bool {
	return !slices.ContainsFunc(saves, func(s *Save) bool {
		return s.keys > 0 && !slices.ContainsFunc(b, func(own *Save) bool { return own == s || s.to(own).overlap || s.to(own).kin })
	})
}

// findBackups divides saves into backups.
func findBackups(saves []*Save) (found []backup) {
	if d := divisionOf(saves); !anyPair(saves, relation.conflicts) || (d.isScattered() && !anyPair(saves, relation.contradicts)) {
		if runs := runsBy(saves, (*Save).datedFolder); runs != nil {
			return runs
		}
		return []backup{saves}
	}
	parts := bestPartition(saves)
	if parts == nil {
		parts = incompleteBackups(saves)
	}
	if parts == nil {
		return latestFirst(saves)
	}
	for _, part := range parts {
		found = append(found, findBackups(part)...)
	}
	return found
}

// bestPartition returns the first one with the highest share of whole parts, or nil if none has a whole part.
func bestPartition(saves []*Save) (best []backup) {
	if anyPair(saves, func(r relation) bool { return r.foreign }) {
		clusters := groupBy(saves, func(s *Save) int {
			return slices.IndexFunc(saves, func(first *Save) bool { return (first.cluster == nil) == (s.cluster == nil) && !s.to(first).foreign })
		})
		if len(clusters) > 1 {
			return clusters
		}
	}
	highest := 0.0
	for parts := range partitions(saves) {
		whole := filtered(parts, func(b backup) bool { return b.covers(saves) })
		if share := float64(len(whole)) / float64(max(len(parts), 1)); len(parts) > 1 && share > highest {
			best, highest = parts, share
		}
		if highest == 1 {
			break
		}
	}
	return best
}

// incompleteBackups divides saves of which no backup is whole, or returns nil. Joining them would fill the
// gap of one backup with a shard of another.
func incompleteBackups(saves []*Save) []backup {
	lacksReplica := func(s *Save) bool {
		return !slices.ContainsFunc(saves, func(other *Save) bool { return s.to(other).kin && s.isOfMoment(other) })
	}
	if !slices.ContainsFunc(saves, lacksReplica) {
		return nil // hosts, each with some primaries and the replicas of others
	}
	for parts := range evidentPartitions(saves) {
		if len(parts) > 1 && len(parts) < len(saves) && !slices.ContainsFunc(parts, func(b backup) bool { return anyPair(b, relation.conflicts) }) {
			return parts
		}
	}
	return nil
}

// runsBy groups saves by a label if that looks like the name of a run: some saves share it, and
// those with different labels are not of one moment. Otherwise it returns nil.
func runsBy(saves []*Save, labelOf func(*Save) string) []backup {
	runs := groupBy(saves, labelOf)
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

var (
	folderName = regexp.MustCompile(`[^/]*/`)
	word       = regexp.MustCompile(`[\pL\d]+`)
	number     = regexp.MustCompile(`\d+`)
)

// otherSizeFactor is the least step between the sizes of two clusters' shards. Growth between two saves is smaller.
const otherSizeFactor = 2

// evidentPartitions yields the ways in which users keep backups apart, the most telling first.
func evidentPartitions(saves []*Save) iter.Seq[[]backup] {
	return func(yield func([]backup) bool) {
		byTime, gapSeconds := cutAtWidestGap(saves, func(s *Save) float64 { return float64(s.knownUnix()) })
		if gapSeconds > sameMomentSeconds && !yield(byTime) {
			return
		}
		for _, piece := range []*regexp.Regexp{folderName, word} {
			pieces, longest := map[*Save][]string{}, 0
			for _, s := range saves {
				pieces[s] = piece.FindAllString(s.name, -1)
				longest = max(longest, len(pieces[s]))
			}
			for i := range longest {
				if !yield(groupBy(saves, func(s *Save) string { return pieceAt(pieces[s], i) })) {
					return
				}
			}
		}
		yield(groupBy(saves, func(s *Save) string { return number.ReplaceAllString(s.name, "") }))
	}
}

// partitions yields the evident ones, and then those that only a whole part can confirm.
func partitions(saves []*Save) iter.Seq[[]backup] {
	return func(yield func([]backup) bool) {
		for parts := range evidentPartitions(saves) {
			if !yield(parts) {
				return
			}
		}
		if !anyPair(saves, func(r relation) bool { return r.overlap && !r.kin }) {
			return // primaries and their replicas differ in seconds and sizes too
		}
		bySize, step := cutAtWidestGap(saves, func(s *Save) float64 { return math.Log1p(float64(s.keys)) })
		if step <= math.Log(otherSizeFactor) || yield(bySize) {
			byTime, _ := cutAtWidestGap(saves, func(s *Save) float64 { return float64(s.knownUnix()) })
			yield(byTime)
		}
	}
}

func pieceAt(pieces []string, i int) string {
	if i < len(pieces) {
		return pieces[i]
	}
	return ""
}

// cutAtWidestGap divides two or more saves where a measure differs most. There are no parts if it is the same for all.
func cutAtWidestGap(saves []*Save, measure func(*Save) float64) (parts []backup, gap float64) {
	sorted := slices.SortedStableFunc(slices.Values(saves), func(a, b *Save) int { return cmp.Compare(measure(a), measure(b)) })
	for i := 1; i < len(sorted); i++ {
		if step := measure(sorted[i]) - measure(sorted[i-1]); step > gap {
			parts, gap = []backup{sorted[:i:i], sorted[i:]}, step
		}
	}
	return parts, gap
}

func groupBy[Label comparable](saves []*Save, labelOf func(*Save) Label) (groups []backup) {
	places := map[Label]int{}
	for _, s := range saves {
		label := labelOf(s)
		if _, known := places[label]; !known {
			places[label] = len(groups)
			groups = append(groups, nil)
		}
		groups[places[label]] = append(groups[places[label]], s)
	}
	return groups
}

// latestFirst gives each save to the first backup that has room for it. It serves where nothing keeps
// backups apart, as when a dead primary's dump lies among the current ones.
func latestFirst(saves []*Save) (found []backup) {
	for _, s := range slices.Backward(slices.SortedStableFunc(slices.Values(saves), compareAge)) {
		at := slices.IndexFunc(found, func(b backup) bool {
			return !slices.ContainsFunc(b, func(own *Save) bool { return s.to(own).conflicts() && !s.to(own).kin })
		})
		if at < 0 {
			at = len(found)
			found = append(found, nil)
		}
		found[at] = append(found[at], s)
	}
	return found
}

// filtered returns a copy with the wanted items.
func filtered[T any](items []T, wanted func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !wanted(item) })
}

func (b backup) keys() uint64 { return lists.SumOf(b, func(s *Save) uint64 { return s.keys }) }
