package inventory

import (
	"cmp"
	"os"
	"regexp"
	"strings"
	"time"

	"slotbench/internal/redis/rdb"
)

const (
	most = 0.5 // of the keys or slots of a save

	// sameBackupSeconds is how far apart the servers of one backup may have been saved.
	sameBackupSeconds = 3 * 3600
	// Saves within sameMomentSeconds may be of one job, whose order means nothing.
	sameMomentSeconds = 60
)

// kinship returns the proof that two saves are of one server or its replicas, or "". The proof
// continues "it". Equal names of keys are none, since two tenants may have those.
func kinship(a, b *Save) (proof string) {
	switch {
	case a.isCopyOf(b):
		return "is a copy of"
	case a.sharesHistory(b):
		proof = "has the replication id of"
	case a.sharesShard(b):
		proof = "is of the same shard as"
	case a.series == b.series && !a.beliesDates(b) && !a.isOfOtherCluster(b) && max(a.shareIn(b), b.shareIn(a)) >= most:
		proof = "is an earlier save of the keys of"
	}
	if proof == "" || haveOwnSlots(a, b) { // the server has joined another shard
		return ""
	}
	return proof
}

func (s *Save) isCopyOf(other *Save) bool {
	return (s.keys > 0 && s.checksum != 0 && s.checksum == other.checksum) || os.SameFile(s.info, other.info)
}

func (s *Save) sharesHistory(other *Save) bool { return s.history != "" && s.history == other.history }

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
	timestamp = regexp.MustCompile(`(^|\D)(20\d\d)[-_/.]?(0[1-9]|1[0-2])[-_/.]?([0-3]\d)(?:[-_T ]?[0-2]\d(?:[-:_]?[0-5]\d){1,2})?(\D|$)`)
	oldCopy   = regexp.MustCompile(`(\.rdb|\.aof)[-._](bak|old|orig|prev|backup|save|)$`)
)

// seriesOf returns a name without its timestamps, and without a suffix such as .bak.
func seriesOf(name string) string {
	return oldCopy.ReplaceAllString(timestamp.ReplaceAllString(withoutPacking(name), "$1$5"), "$1")
}

// dayIn returns the last date in a name as YYYYMMDD, or "".
func dayIn(name string) (day string) {
	for _, date := range timestamp.FindAllStringSubmatch(name, -1) {
		day = strings.Join(date[2:5], "")
	}
	return day
}

// beliesDates reports whether two saves were written closer together than the dates in their names
// allow. These are then something else, such as the numbers of customers.
func (s *Save) beliesDates(other *Save) bool {
	if s.day == other.day || min(s.savedUnix(), other.savedUnix()) == 0 {
		return false
	}
	const layout, daySeconds = "20060102", 24 * 3600
	own, ownErr := time.Parse(layout, s.day)
	others, othersErr := time.Parse(layout, other.day)
	return ownErr == nil && othersErr == nil &&
		secondsApart(s.savedUnix(), other.savedUnix()) < secondsApart(own.Unix(), others.Unix())-daySeconds
}

// datedFolder returns the path of the innermost folder of a save that has a date in its name, or "".
func (s *Save) datedFolder() string {
	folder := s.folder()
	dates := timestamp.FindAllStringSubmatchIndex(folder, -1)
	if dates == nil {
		return ""
	}
	const endOfDay = 9 // among the indexes of a match
	end := dates[len(dates)-1][endOfDay]
	rest, _, _ := strings.Cut(folder[end:], "/")
	return folder[:end] + rest
}

// folder returns the name without its last part.
func (s *Save) folder() string { return folderEnd.FindString(s.name) }

// compareLineage returns which of two saves is later by replication offsets or epochs, or 0 if these do not tell.
func compareLineage(a, b *Save) (order int) {
	if a.sharesHistory(b) {
		order = cmp.Compare(a.header.ReplicationOffset, b.header.ReplicationOffset)
	}
	if order == 0 && a.sharesShard(b) {
		order = cmp.Compare(a.epoch, b.epoch)
	}
	return order
}

// isAheadOf reports whether a save is the better one of a shard.
func (s *Save) isAheadOf(other *Save) bool {
	together := int64(sameMomentSeconds)
	if s.isLog() { // its time may be that of its copying
		together = sameBackupSeconds
	}
	switch order := compareLineage(s, other); {
	case order != 0:
		return order > 0
	case s.isLog() && !other.isLog():
		return !s.endsBefore(other)
	case !s.isLog() && other.isLog():
		return other.endsBefore(s)
	case s.replica != other.replica && secondsApart(s.writtenUnix(), other.writtenUnix()) <= together:
		return other.replica
	}
	return compareAge(s, other) > 0
}

// compareAge orders saves from old to new. Of two copies of an append-only file, the later one is longer.
func compareAge(a, b *Save) int {
	order := cmp.Compare(a.knownUnix(), b.knownUnix())
	if order == 0 && a.isLog() && b.isLog() {
		order = cmp.Compare(a.bytes, b.bytes)
	}
	return cmp.Or(order, cmp.Compare(a.day, b.day))
}
