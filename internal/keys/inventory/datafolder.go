package inventory

import (
	"context"
	"path/filepath"
	"regexp"
	"strings"
)

// chooseInFolders keeps what a server would load from a data folder with both kinds of saves.
func (v *Inventory) chooseInFolders(ctx context.Context) {
	for _, log := range v.Saves {
		for _, d := range v.Saves {
			if log.isLog() && !d.isLog() && log.fate == read && d.fate == read && shareFolder(log, d) {
				v.chooseLoaded(ctx, log, d)
			}
		}
	}
	v.forgetLeftOut()
}

// shareFolder reports whether an append-only file and a dump are those of one server's data folder.
// Under other names than the defaults, several servers may share a folder.
func shareFolder(log, d *Save) bool {
	if !log.isIn(filepath.Dir(d.path)) || haveOwnSlots(log, d) {
		return false
	}
	shared, lacking := d.live.within(&log.ever)
	return (d.base() == "dump.rdb" && strings.HasPrefix(log.base(), "appendonly.aof")) || (!d.named && shared > lacking)
}

func (v *Inventory) chooseLoaded(ctx context.Context, log, d *Save) {
	loaded, other := log, d
	setting, config := v.appendOnly(ctx, filepath.Dir(d.path))
	stale := log.endsBefore(d)
	if setting == "no" || (setting == "" && stale) {
		loaded, other = d, log
	}
	other.fate = notLoaded
	log.dump = d
	if loaded == log && log.CopiedUnix() > 0 {
		v.Notices.Addf(DatedByDump, "%s has later keys than %s, but counts as saved with it, since the files have the time of their copying.", log.name, d.name)
	}
	_, onlyLogged := log.sure.within(&d.live)
	switch {
	case setting == "" && stale:
		v.Notices.Addf(Ambiguous, "%s is read, since it has later changes than %s. But a server with appendonly yes would load the latter: "+
			"name the one to read.", d.name, log.name)
	case setting == "yes" && stale, setting == "no" && !stale && onlyLogged > 0:
		v.Notices.Addf(Ambiguous, "%s is read, since %s says appendonly %s. But %s seems to be newer: name the one to read.",
			loaded.name, config, setting, other.name)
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

// appendOnly returns that setting of a configuration in a folder, and its file. The setting is "" if there is none.
func (v *Inventory) appendOnly(ctx context.Context, folder string) (setting, path string) {
	for _, f := range v.files {
		if filepath.Dir(f.path) == folder && filepath.Ext(f.base()) == ".conf" {
			text, _ := f.text(ctx) // without it, the keys decide
			for _, line := range appendOnlyLine.FindAllSubmatch(text, -1) {
				setting = strings.ToLower(string(line[1]))
				path = f.path
			}
		}
	}
	return setting, path
}
