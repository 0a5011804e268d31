package inventory

import (
	"cmp"
	"context"
	"math/bits"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/dfs"
	"slotbench/internal/redis/rdb"
)

const (
	most = 0.5 // of the keys or slots of a save

	// sameBackupSeconds is how far apart the servers of one backup may have been saved.
	sameBackupSeconds = 3 * 3600
	// Within sameSaveSeconds, a primary is preferred to its replica.
	sameSaveSeconds = 60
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

// chooseAmongCopies keeps the latest save of each server.
func (v *Inventory) chooseAmongCopies() {
	var kept []*Save
	var guessed, instead []string
	for _, s := range slices.SortedStableFunc(slices.Values(v.Saves), latestFirst) {
		later, proof := v.laterSave(s, kept)
		if later != nil && proof == "" && s.named {
			if s.shareIn(later) > 0 {
				v.Notices.Addf(Overlap, "%s has keys of %s, and they count twice. If it is a replica or an older save, leave it out.", s.name, later.name)
			}
			later = nil
		}
		if later == nil {
			kept = append(kept, s)
			continue
		}
		if s.isAheadOf(later) {
			kept[slices.Index(kept, later)] = s
			s, later = later, s
		}
		if s.fate = superseded; s.replica {
			s.fate = ofReplica
		}
		if proof == "" {
			guessed = append(guessed, s.name)
			instead = append(instead, later.name)
		} else {
			v.Notices.Addf(Duplicate, "%s is left out: it %s %s.", s.name, proof, later.name)
		}
	}
	if len(guessed) > 0 {
		slices.Sort(instead)
		v.Notices.Addf(Ambiguous, "Left out as an older save or a replica of %s, without proof: %s. "+
			"If these are different servers, name each file, and all count.", someOf(slices.Compact(instead)), someOf(guessed))
	}
	v.forgetLeftOut()
}

// latestFirst orders saves by their headers. Of two copies of an append-only file, the later one is longer.
func latestFirst(a, b *Save) int {
	return cmp.Or(cmp.Compare(b.header.CreatedUnix, a.header.CreatedUnix), cmp.Compare(b.stamp(), a.stamp()), cmp.Compare(b.bytes, a.bytes))
}

// isAheadOf reports whether a save is the better one of a shard, although its header is not later.
// That of an append-only file only says when it was last rewritten.
func (s *Save) isAheadOf(other *Save) bool {
	switch {
	case s.sharesHistory(other) && s.header.ReplicationOffset != other.header.ReplicationOffset:
		return s.header.ReplicationOffset > other.header.ReplicationOffset
	case s.day() != "" && other.day() != "" && s.day() != other.day():
		return s.isLog() && s.day() > other.day()
	case s.isLog() && !other.isLog():
		return !s.endsBefore(other)
	}
	return other.replica && !s.replica && (s.isLog() || other.header.CreatedUnix-s.header.CreatedUnix <= sameSaveSeconds)
}

// laterSave returns one of the kept saves that seems to be of the same server, or nil. The proof
// continues "it", and is "" if the two may also be different servers.
func (v *Inventory) laterSave(s *Save, kept []*Save) (later *Save, proof string) {
	for _, k := range kept {
		switch {
		case Repeats(s.path, []string{k.path}), s.keys > 0 && s.checksum != 0 && s.checksum == k.checksum:
			return k, "is a copy of"
		case s.sharesHistory(k) && !haveOwnSlots(s, k):
			return k, "has the replication id of"
		case s.shard != "" && s.shard == k.shard && !haveOwnSlots(s, k):
			return k, "is of the same shard as"
		}
	}
	held, largest := 0.0, 0.0 // after a resharding, several nodes have its keys
	for _, k := range kept {
		if s.isOfOtherCluster(k) {
			continue
		}
		share := s.shareIn(k)
		if k.shareIn(s) >= most && k.spansMostOf(s) { // the server has lost keys
			held += most
		}
		if held += share; share > largest {
			later = k
			largest = share
		}
	}
	if later != nil && held >= most {
		switch {
		case v.isShard(s) && v.isShard(later):
			proof = "shares its keys with the later"
		case s.precedesByName(later):
			proof = "is an earlier save of the keys of"
		}
		return later, proof
	}
	for _, k := range kept {
		if s.precedesByName(k) && !haveOwnSlots(s, k) {
			return k, ""
		}
	}
	return nil, ""
}

// isShard reports whether a save has other slots than some other save.
func (v *Inventory) isShard(s *Save) bool {
	return slices.ContainsFunc(v.Saves, func(other *Save) bool { return other != s && haveOwnSlots(s, other) })
}

// spansMostOf reports whether the keys of a save lie in most of the ranges of slots that another uses.
func (s *Save) spansMostOf(other *Save) bool {
	var own, others uint64
	for at := range s.bySlot {
		own |= uint64(min(s.bySlot[at], 1)) << (at * 64 / len(s.bySlot))
		others |= uint64(min(other.bySlot[at], 1)) << (at * 64 / len(s.bySlot))
	}
	return float64(bits.OnesCount64(own&others)) > most*float64(bits.OnesCount64(others))
}

func (s *Save) sharesHistory(other *Save) bool {
	id := ReplicationID(&s.header)
	return !s.isLog() && !other.isLog() && id != "" && id == ReplicationID(&other.header)
}

// ReplicationID returns the id that a primary shares with its replicas, or "". A
// snapshot of Dragonfly has only an id that it shares with its copies.
func ReplicationID(header *rdb.Info) string {
	if header.Dragonfly.Shards > 0 {
		return header.Dragonfly.SnapshotID
	}
	if strings.Trim(header.ReplicationID, "0") == "" {
		return ""
	}
	return header.ReplicationID
}

var (
	timestamp = regexp.MustCompile(`(?:^|\D)(20\d\d)[-_/.]?(0[1-9]|1[0-2])[-_/.]?([0-3]\d)((?:[-_T ]?[0-2]\d(?:[-:_]?[0-5]\d){1,2})?)(?:\D|$)`)
	rotation  = regexp.MustCompile(`(?i)(\b|_)((mon|tues?|wed(nes)?|thu(rs)?|fri|sat(ur)?|sun)(day)?|(hour|dai|week|month)ly\.\d+)(\b|_)`)
	oldCopy   = regexp.MustCompile(`(\.rdb|\.aof)[-._](bak|old|orig|prev|backup|save|\d\d?|)$`)
)

// stamp returns the last date and time in the name of a save, beginning with YYYYMMDD, or "".
func (s *Save) stamp() string {
	all := timestamp.FindAllStringSubmatch(s.name, -1)
	if all == nil {
		return ""
	}
	return strings.Join(all[len(all)-1][1:], "")
}

func (s *Save) day() string { return s.stamp()[:min(len(s.stamp()), len("20060102"))] }

// precedesByName reports whether two names differ only in a date, a weekday or a suffix such as .bak. A time of day
// is not enough, since the servers of one backup differ in that; but Dragonfly itself names its saves so.
func (s *Save) precedesByName(later *Save) bool {
	series := func(s *Save) string {
		undated := timestamp.ReplaceAllString(withoutPacking(s.name), "")
		return oldCopy.ReplaceAllString(rotation.ReplaceAllString(undated, ""), "$1")
	}
	return series(s) == series(later) && (s.day() != later.day() || s.stamp() == later.stamp() || dfs.IsSummary(s.path))
}

// checkDates warns if the saves are of different backups, as when the latest one lacks a node.
func (v *Inventory) checkDates() {
	var older []*Save
	var newest *Save
	for _, s := range v.Saves {
		if newest == nil || cmp.Or(cmp.Compare(s.day(), newest.day()), cmp.Compare(s.savedUnix(), newest.savedUnix())) > 0 {
			newest = s
		}
	}
	for _, s := range v.Saves {
		apart := max(newest.savedUnix()-s.savedUnix(), s.savedUnix()-newest.savedUnix())
		if (s.day() != "" && s.day() < newest.day()) || (min(s.savedUnix(), newest.savedUnix()) > 0 && apart > sameBackupSeconds) {
			older = append(older, s)
		}
	}
	if len(older) > 0 {
		v.Notices.Addf(MixedDates, "Not of the same date as %s, but counted with it: %s. The latest backup may lack a node; "+
			"to read one backup, name its files.", newest.dated(), someOf(lists.Map(older, (*Save).dated)))
	}
}
