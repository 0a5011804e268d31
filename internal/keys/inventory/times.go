package inventory

import (
	"cmp"
	"time"

	"slotbench/internal/base/lists"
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

// knownUnix returns the latest time at which a save is known to have been written, or 0.
func (s *Save) knownUnix() int64 { return max(s.TakenUnix(), s.header.CreatedUnix) }

func secondsApart(aUnix, bUnix int64) int64 { return max(aUnix-bUnix, bUnix-aUnix) }

// isOfMoment reports whether two saves are known to have been written at about the same time.
func (s *Save) isOfMoment(other *Save) bool {
	return s.knownUnix() > 0 && secondsApart(s.knownUnix(), other.knownUnix()) <= sameMomentSeconds
}

// CopiedUnix returns the time of the files if TakenUnix is only that of a dump which lacks some
// of the keys, and otherwise 0.
func (s *Save) CopiedUnix() int64 {
	if s.dump == nil || s.hasOwnTimes() {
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
	var older []*Save
	var newest *Save
	for _, s := range v.Saves {
		if newest == nil || cmp.Or(cmp.Compare(s.day, newest.day), cmp.Compare(s.savedUnix(), newest.savedUnix())) > 0 {
			newest = s
		}
	}
	for _, s := range v.Saves {
		apart := secondsApart(newest.savedUnix(), s.savedUnix())
		timed := min(s.savedUnix(), newest.savedUnix()) > 0
		byName := s.day != "" && s.day < newest.day && (!timed || apart > sameMomentSeconds) // a job may run over midnight
		byTime := timed && apart > sameBackupSeconds && !s.isPeerOf(newest)                  // a quiet server does not save
		if byName || byTime {
			older = append(older, s)
		}
	}
	unit := "date"
	if len(older) == 0 && runsBy(v.Saves, (*Save).folder) != nil { // these may be hosts too, so they are not divided
		unit, older = "folder and time", filtered(v.Saves, func(s *Save) bool { return s.folder() != newest.folder() })
	}
	if len(older) > 0 {
		v.Notices.Addf(MixedDates, "Not of the same %s as %s, but counted with it: %s. The latest backup may lack a node; "+
			"to read one backup, name its files.", unit, newest.dated(), someOf(lists.Map(older, (*Save).dated)))
	}
}
