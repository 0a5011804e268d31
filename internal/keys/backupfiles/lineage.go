package backupfiles

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"slotbench/internal/redis/rdb"
)

const most = 0.5 // of the keys or slots of a save

// sameShardProof returns the proof that two saves are of one server or its replicas, or "". The proof
// continues "it". Equal names of keys are none, since two tenants may have those.
func sameShardProof(a, b *Save) (proof string) {
	switch {
	case a.isCopyOf(b):
		return "is a copy of"
	case a.sharesHistory(b), a.dumpsShareHistory(b):
		proof = "has the replication id of"
	case a.sharesShard(b):
		proof = "is of the same shard as"
	case a.series == b.series && a.sharesMostKeys(b) && !a.contradictsDates(b) && !a.isOfOtherCluster(b):
		proof = "is an earlier save of the keys of"
	}
	if proof == "" || haveOwnSlots(a, b) { // the server has joined another shard
		return ""
	}
	return proof
}

func (s *Save) isOfSameShard(other *Save) bool { return sameShardProof(s, other) != "" }

// isCopyOrReplicaOf reports whether one backup may hold two saves of a shard: as identical files, or as a primary and its replica.
func (s *Save) isCopyOrReplicaOf(other *Save) bool {
	return s.isCopyOf(other) || (s.id != "" && other.id != "" && s.id != other.id)
}

func (s *Save) isCopyOf(other *Save) bool {
	return (s.checksum != 0 && s.checksum == other.checksum) || (s.size == other.size && os.SameFile(s.info, other.info))
}

func (s *Save) sharesHistory(other *Save) bool { return s.history != "" && s.history == other.history }

// dumpsShareHistory is sharesHistory for append-only files, which have no id. The dumps next to them must be the servers' own.
func (s *Save) dumpsShareHistory(other *Save) bool {
	return s.dump != nil && other.dump != nil && s.dump.sharesHistory(other.dump) && !s.dump.isCopyOf(other.dump)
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

// compareSaves orders two saves from old to new, by the evidence in the order of the package's comment. Unless
// the order is proven, it is a guess. A proven 0 means that both have the same data.
func compareSaves(a, b *Save) (order int, proven bool) {
	if order, proven = compareByFacts(a, b); proven {
		return order, true
	}
	if a.stamp != "" && b.stamp != "" && a.stamp != b.stamp && !a.contradictsDates(b) {
		return cmp.Compare(a.stamp, b.stamp), true
	}
	switch {
	case a.isLog() && !b.isLog():
		return ahead(!a.endsBefore(b)), false
	case b.isLog() && !a.isLog():
		return ahead(b.endsBefore(a)), false
	case a.replica != b.replica:
		return ahead(b.replica), false
	}
	// A server that was restored from a backup goes on from an earlier position. So a time must agree
	// with the position: that of the dumps in the two folders, or else that of the copies.
	order, byCopying := slices.Compare(a.position(), b.position()), cmp.Compare(a.aboutUnix(), b.aboutUnix())
	if a.isSameServer(b) && a.position() != nil && len(a.position()) == len(b.position()) {
		return order, order == 0 || order == compareDumps(a, b) || (order == byCopying && !a.isOfMoment(b))
	}
	return cmp.Or(order, byCopying), false
}

// compareDumps orders two append-only files by the dumps next to them. It returns 0 unless both have one.
func compareDumps(a, b *Save) int {
	if a.dump == nil || b.dump == nil {
		return 0
	}
	order, _ := compareByFacts(a.dump, b.dump)
	return order
}

func compareByFacts(a, b *Save) (order int, proven bool) {
	if a.sharesHistory(b) {
		order = cmp.Compare(a.header.ReplicationOffset, b.header.ReplicationOffset)
	}
	if order == 0 && a.hasEpochs && b.hasEpochs && a.sharesShard(b) {
		order = cmp.Compare(a.epoch, b.epoch)
	}
	switch {
	case order != 0:
		return order, true
	case a.replica != b.replica && !a.isSameServer(b) && a.isOfMoment(b) && a.day() == b.day():
		return ahead(b.replica), true // a job saves a primary and its replica in any order
	case a.isAfter(b), b.isAfter(a):
		return ahead(a.isAfter(b)), true
	}
	return 0, a.sharesHistory(b) || a.isCopyOf(b) || (a.dumpsShareHistory(b) && a.isTimed() && b.isTimed())
}

func (s *Save) isSameServer(other *Save) bool {
	return s.series == other.series || (s.id != "" && s.id == other.id)
}

func ahead(is bool) int {
	if is {
		return 1
	}
	return -1
}

// position is to the append-only files of one server what the offset is to its dumps: which rewrite has made
// the base, and how many commands follow. It is nil if that is unknown, and only those of one length are comparable.
func (s *Save) position() []int64 {
	switch {
	case s.isLog() && !s.damaged && s.header.CreatedUnix > 0:
		return []int64{s.header.CreatedUnix, s.baseSeq, s.commands}
	case s.kind == manifest && !s.damaged:
		return []int64{s.baseSeq, s.commands}
	}
	return nil
}

// yieldsTo reports whether the evidence shows another save to be the better one of the same shard, or as good.
func (s *Save) yieldsTo(other *Save) bool {
	if !s.isOfSameShard(other) {
		return false
	}
	order, proven := compareSaves(s, other)
	return order <= 0 && (proven || s.isCopyOrReplicaOf(other))
}

// isSucceededBy reports whether a save of a later backup has taken the place of one from another shard:
// as after a resharding, or when all keys have expired.
func (s *Save) isSucceededBy(other *Save) bool {
	if (s.series != other.series && !overlap(s, other)) || (s.day() == other.day() && s.isOfMoment(other)) {
		return false
	}
	if order, proven := compareSaves(s, other); !proven || order >= 0 {
		return false
	}
	if s.cluster != nil && other.cluster != nil {
		return !s.isOfOtherCluster(other)
	}
	return s.series == other.series && s.stamp < other.stamp && !s.contradictsDates(other)
}
