package backupfiles

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"

	"slotbench/internal/base/lists"
)

// chooseInFolders keeps what a server would load from a data folder with both kinds of saves.
func (v *Inventory) chooseInFolders(ctx context.Context) {
	logs, configs := map[string][]*Save{}, map[string][]*file{}
	for _, log := range filtered(v.Saves, (*Save).isLog) {
		for _, folder := range log.dataFolders() {
			logs[folder] = append(logs[folder], log)
		}
	}
	for _, f := range filtered(v.files, func(f *file) bool { return f.kind != topology && filepath.Ext(f.base()) == ".conf" }) {
		configs[filepath.Dir(f.path)] = append(configs[filepath.Dir(f.path)], f)
	}
	for _, d := range filtered(v.Saves, func(s *Save) bool { return !s.isLog() }) {
		folder := filepath.Dir(d.path)
		own := filtered(logs[folder], func(log *Save) bool { return log.fate == read && shareFolder(log, d) })
		if len(own) > 0 {
			v.chooseLoaded(ctx, cmp.Or(nearest(d.name, own, (*Save).label), own[0]), d, configs[folder])
		}
	}
	v.forgetLeftOut()
}

// shareFolder reports whether an append-only file and a dump are those of one server's data folder.
// Under other names than the defaults, several servers may share a folder.
func shareFolder(log, d *Save) bool {
	shared, lacking := d.live.within(&log.ever)
	return ((d.hasDefaultName() && log.hasDefaultName()) || (!d.named && shared > lacking)) && !haveOwnSlots(log, d)
}

func (s *Save) hasDefaultName() bool {
	return s.base() == "dump.rdb" || strings.HasPrefix(s.base(), "appendonly.aof")
}

func (v *Inventory) chooseLoaded(ctx context.Context, log, d *Save, configs []*file) {
	loaded, other := log, d
	setting, config := appendOnly(ctx, configs)
	stale := log.endsBefore(d)
	if setting == "no" || (setting == "" && stale) {
		loaded, other = d, log
	}
	other.fate = notLoaded
	log.dump = d
	_, onlyLogged := log.sure.within(&d.live)
	switch {
	case setting == "" && stale:
		loaded.doubt = fmt.Sprintf("it has later changes than %s. But a server with appendonly yes would load the latter", log.name)
	case setting == "yes" && stale, setting == "no" && !stale && onlyLogged > 0:
		loaded.doubt = fmt.Sprintf("%s says appendonly %s. But %s seems to be newer", config, setting, other.name)
	default:
		return
	}
	loaded.rival = other
}

// checkFolders says what is in doubt in the data folders that are read. Those of older backups do not matter.
func (v *Inventory) checkFolders() {
	rivals := lists.Map(v.Saves, func(s *Save) *Save { return cmp.Or(s.rival, s) })
	for _, s := range v.Saves {
		if s.CopiedUnix() > 0 {
			v.Notices.Addf(DatedByDump, "%s has later keys than %s, but counts as saved with it, since the files have the time of their copying.", s.name, s.dump.name)
		}
		if s.rival != nil {
			v.Notices.Addf(Ambiguous, "%s is read, since %s%s.", s.name, s.doubt, v.advise("to read that", rivals))
		}
	}
}

// endsBefore reports whether an append-only file had ended when a dump was saved. While it is
// written, it names every key that exists. Keys of its commands may also be later than
// the dump, so their absence counts only with the time of the file, which a copy can only make later.
func (s *Save) endsBefore(d *Save) bool {
	_, lacking := d.live.within(&s.ever)
	_, gone := s.sure.within(&d.live)
	_, lost := s.constant.within(&d.live)
	return (lacking > 0 || (lost > 0 && !d.damaged) || (gone > 0 && d.savedUnix() > s.writtenUnix())) && !s.damaged && d.header.CreatedUnix > s.header.CreatedUnix
}

var appendOnlyLine = regexp.MustCompile(`(?im)^[ \t]*appendonly[ \t]+"?(yes|no)\b`)

// appendOnly returns that setting of some configurations, and its file. The setting is "" if there is none.
func appendOnly(ctx context.Context, configs []*file) (setting, path string) {
	for _, f := range configs {
		text, _ := f.text(ctx) // without it, the keys decide
		for _, line := range appendOnlyLine.FindAllSubmatch(text, -1) {
			setting = strings.ToLower(string(line[1]))
			path = f.path
		}
	}
	return setting, path
}
