package backupfiles

import (
	"cmp"
	"slices"
	"time"

	"slotbench/internal/base/lists"
)

const (
	// sameBackupSeconds is how far apart the servers of one backup may have been saved.
	sameBackupSeconds = 3 * 3600
	// Saves within sameMomentSeconds may be of one job, whose order means nothing.
	sameMomentSeconds = 60
)

// savedUnix returns the time of the data by a header, or 0 for an append-only file.
func (s *Save) savedUnix() int64 {
	if s.isLog() {
		return 0
	}
	return s.header.CreatedUnix
}

// writtenUnix is like savedUnix, but gives an append-only file its modification time.
func (s *Save) writtenUnix() int64 {
	if s.isLog() {
		return s.files()[len(s.parts)].modified.Unix()
	}
	return s.savedUnix()
}

// isTimed reports whether TakenUnix is the time of the data, and not just a lower bound.
func (s *Save) isTimed() bool { return s.savedUnix() > 0 || (s.isLog() && s.hasOwnTimes()) }

// TakenUnix returns the time of the data, or 0 if it is unknown. For an append-only file, that is its
// last change, or the time of the dump next to it if that is later or if a copy has lost the former.
func (s *Save) TakenUnix() int64 {
	taken := s.savedUnix()
	if s.dump != nil {
		taken = max(s.header.CreatedUnix, s.dump.savedUnix())
	}
	if s.isLog() && s.hasOwnTimes() {
		taken = max(taken, s.writtenUnix())
	}
	return taken
}

// aboutUnix returns the time of the data, or else that of its copying. It groups saves, but proves no order.
func (s *Save) aboutUnix() int64 {
	if s.isTimed() {
		return s.TakenUnix()
	}
	return s.writtenUnix()
}

// isRoughlyTimed reports whether the time of a save is known to a moment: it is timed, or was copied right after its dump.
func (s *Save) isRoughlyTimed() bool {
	return s.TakenUnix() > 0 && secondsApart(s.TakenUnix(), s.aboutUnix()) <= sameMomentSeconds
}

// isAfter reports whether the times prove a save to be later than another. A lower bound serves only for the later one.
func (s *Save) isAfter(other *Save) bool {
	return other.isTimed() && max(s.TakenUnix(), s.header.CreatedUnix) > other.TakenUnix()
}

func secondsApart(aUnix, bUnix int64) int64 { return max(aUnix-bUnix, bUnix-aUnix) }

// isOfMoment reports whether two saves were written at about the same time.
func (s *Save) isOfMoment(other *Save) bool {
	return s.aboutUnix() > 0 && secondsApart(s.aboutUnix(), other.aboutUnix()) <= sameMomentSeconds
}

// byTime divides saves at their longest pauses. There is one part if none is longer than a moment.
func byTime(saves []*Save) []backup {
	times, short := slices.Sorted(slices.Values(lists.Map(saves, (*Save).aboutUnix))), int64(sameMomentSeconds)
	for i := 1; i < len(times); i++ {
		short = max(short, (times[i]-times[i-1])/2)
	}
	parts := map[int64]int{}
	for i := 1; i < len(times); i++ {
		if parts[times[i]] = parts[times[i-1]]; times[i]-times[i-1] > short {
			parts[times[i]]++
		}
	}
	return lists.GroupBy(backup(saves), func(s *Save) int { return parts[s.aboutUnix()] })
}

// CopiedUnix returns the time of the files if TakenUnix is only that of a dump which lacks some
// of the keys, and otherwise 0.
func (s *Save) CopiedUnix() int64 {
	if s.dump == nil || s.isTimed() {
		return 0
	}
	if _, unsaved := s.sure.within(&s.dump.live); unsaved == 0 {
		return 0
	}
	return s.writtenUnix()
}

// hasOwnTimes reports whether the files of an append-only save have the times at which the server wrote them.
// Its base and its dump tell: the time of such a file is then nearer to that in its header than to the last change.
// A copy that loses the times gives all files the same.
func (s *Save) hasOwnTimes() bool {
	changed := s.files()[len(s.parts)].modified
	shows := func(f *file, createdUnix int64) bool {
		return createdUnix > 0 && f.modified.Sub(time.Unix(createdUnix, 0)).Abs() < f.modified.Sub(changed).Abs()
	}
	return (len(s.parts) > 0 && shows(s.parts[0], s.header.CreatedUnix)) || (s.dump != nil && shows(s.dump.file, s.dump.savedUnix()))
}

// checkDates warns if the saves that are read seem to be of different backups.
func (v *Inventory) checkDates() {
	if len(v.Saves) < 2 {
		return
	}
	newest := slices.MaxFunc(v.Saves, func(a, b *Save) int {
		return cmp.Or(cmp.Compare(a.day(), b.day()), cmp.Compare(a.savedUnix(), b.savedUnix()))
	})
	unit := "date"
	older := filtered(v.Saves, func(s *Save) bool {
		if min(s.savedUnix(), newest.savedUnix()) == 0 {
			return s.day() != "" && s.day() < newest.day()
		}
		return secondsApart(newest.savedUnix(), s.savedUnix()) > sameBackupSeconds && !s.isPeerOf(newest) // a quiet server does not save
	})
	if len(older) == 0 && runsBy(v.Saves, (*Save).folder) != nil { // these may be hosts too, so they are not divided
		unit, older = "folder and time", filtered(v.Saves, func(s *Save) bool { return s.folder() != newest.folder() })
	}
	if len(older) > 0 {
		v.Notices.Addf(MixedDates, "Not of the same %s as %s, but counted with it: %s. The latest backup may lack a node%s.",
			unit, newest.dated(), someOf(lists.Map(older, (*Save).dated)), v.advise("to leave those out", without(v.Saves, older...)))
	}
}
