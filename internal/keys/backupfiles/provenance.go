package backupfiles

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"

	"github.com/cespare/xxhash/v2"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/rdb"
)

// Provenance is the evidence of which servers wrote a backup, and when. It outlasts
// the files, so that a later backup can be compared with them. The log of a copy stores it.
type Provenance struct {
	Saves   []SaveFacts `json:"saves"`
	Content string      `json:"content"`           // a checksum that recognises the same files anywhere
	Cluster []string    `json:"cluster,omitempty"` // the ids of all nodes
	Whole   bool        `json:"whole,omitempty"`   // the saves are all shards of a cluster
}

// SaveFacts is the evidence about one save. A field is zero if it is unknown.
type SaveFacts struct {
	// Argument is the file, folder or archive that the user gave for the save. It serves only messages. A pipe has none.
	Argument  string   `json:"argument,omitempty"`
	SavedUnix int64    `json:"saved,omitempty"`
	History   string   `json:"history,omitempty"` // the replication id
	Offset    int64    `json:"offset,omitempty"`
	Shard     []string `json:"shard,omitempty"` // the ids of the primary and its replicas
	Epoch     uint64   `json:"epoch,omitempty"`
	// Position orders the append-only files of one server: by the latest time in their
	// headers, the number of rewrites, and their length.
	Position []int64 `json:"position,omitempty"`
}

// Provenance returns that of the Saves, which must be Plain. It returns nil if there are none.
func (v *Inventory) Provenance() (*Provenance, error) {
	if len(v.Saves) == 0 {
		return nil, nil
	}
	p := &Provenance{Whole: len(v.Saves) > 1 && v.Whole() != nil}
	var content uint64
	cluster := map[string]bool{}
	for _, s := range v.Saves {
		sum, bytes, err := s.sampleContent()
		if err != nil {
			return nil, err
		}
		content += sum // in any order
		p.Saves = append(p.Saves, s.facts(bytes))
		for id := range s.cluster {
			cluster[id] = true
		}
	}
	p.Content = fmt.Sprintf("%016x", content)
	p.Cluster = slices.Sorted(maps.Keys(cluster))
	return p, nil
}

// sampleBytes is how much of each end of a file identifies it. The ends of an RDB
// file have its time and its checksum, and an append-only file grows at its end.
const sampleBytes = 64 << 10

// sampleContent returns a checksum of the ends and lengths of a save's files, and their total length.
func (s *Save) sampleContent() (sum uint64, bytes int64, err error) {
	digest := xxhash.New()
	for _, f := range s.files() {
		length, err := copyEnds(digest, f.path)
		if err != nil {
			return 0, 0, err
		}
		fmt.Fprint(digest, length)
		bytes += length
	}
	return digest.Sum64(), bytes, nil
}

func copyEnds(out io.Writer, path string) (length int64, err error) {
	in, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer in.Close()
	if length, err = in.Seek(0, io.SeekEnd); err != nil {
		return 0, err
	}
	head := io.NewSectionReader(in, 0, sampleBytes)
	tail := io.NewSectionReader(in, max(0, length-sampleBytes), sampleBytes)
	_, err = io.Copy(out, io.MultiReader(head, tail))
	return length, err
}

func (s *Save) facts(bytes int64) SaveFacts {
	f := SaveFacts{Shard: s.members, Epoch: s.epoch}
	if s.argument != "-" {
		f.Argument = s.argument
	}
	if s.isTimed() {
		f.SavedUnix = s.TakenUnix()
	}
	switch {
	case !s.isLog():
		f.History = ReplicationID(&s.header)
		f.Offset = s.header.ReplicationOffset
	case s.dump != nil:
		f.Position = []int64{max(s.header.CreatedUnix, s.dump.savedUnix()), s.baseSeq, bytes}
	case s.kind == manifest || s.header.CreatedUnix > 0: // otherwise a rewrite, which shortens it, leaves no trace
		f.Position = []int64{s.header.CreatedUnix, s.baseSeq, bytes}
	}
	return f
}

// save returns a dump with these facts, to which the rules for saves apply.
func (f *SaveFacts) save() *Save {
	return &Save{
		file:     &file{kind: dump},
		header:   rdb.Info{CreatedUnix: f.SavedUnix, ReplicationOffset: f.Offset},
		history:  f.History,
		identity: identity{members: f.Shard, epoch: f.Epoch, hasEpochs: f.Epoch > 0},
	}
}

// Relation is what a backup is to an earlier one.
type Relation struct {
	Same    bool // an equal checksum, node id or replication id shows that it is of the same servers
	Older   bool // it has the data of an earlier time
	Partial bool // it may lack some of the servers
}

// RelationTo compares a backup with one that was read before. Only facts in the files count, and no path or name.
// Different replication ids prove nothing, since a restart changes them.
func (p *Provenance) RelationTo(earlier *Provenance) (r Relation) {
	if p.Content == earlier.Content {
		return Relation{Same: true}
	}
	r.Partial = len(p.Saves) < len(earlier.Saves)
	for _, old := range earlier.Saves {
		found := false
		for _, now := range p.Saves {
			if now.sharesID(&old) {
				found = true
				r.Older = r.Older || now.compare(&old) < 0
			}
		}
		r.Same = r.Same || found
		lacksShard := !found && len(old.Shard) > 0 && len(p.Cluster) > 0
		r.Partial = r.Partial || lacksShard
	}
	r.Same = r.Same && !p.isOfOtherNodes(earlier)
	if !r.Same {
		r.Older = p.latest().compare(earlier.latest()) < 0
	}
	r.Partial = r.Partial && !p.Whole
	return r
}

// isOfOtherNodes reports whether node ids show two clusters, or the single saves of two shards.
func (p *Provenance) isOfOtherNodes(other *Provenance) bool {
	disjoint := func(a, b []string) bool {
		return len(a) > 0 && len(b) > 0 && !slices.ContainsFunc(a, func(id string) bool { return slices.Contains(b, id) })
	}
	single := len(p.Saves) == 1 && len(other.Saves) == 1
	return disjoint(p.Cluster, other.Cluster) || (single && disjoint(p.Saves[0].Shard, other.Saves[0].Shard))
}

func (p *Provenance) latest() *SaveFacts {
	if len(p.Saves) == 0 { // only in a log that was edited
		return new(SaveFacts)
	}
	latest := slices.MaxFunc(p.Saves, func(a, b SaveFacts) int { return a.compare(&b) })
	return &latest
}

// Name returns the arguments by which the user has named the backup.
func (p *Provenance) Name() string {
	return someOf(slices.Compact(lists.Map(p.Saves, func(f SaveFacts) string { return cmp.Or(f.Argument, "a pipe") })))
}

// sharesID reports whether two saves have a replication id or a node id in common.
func (f *SaveFacts) sharesID(other *SaveFacts) bool {
	a, b := f.save(), other.save()
	return a.sharesHistory(b) || a.sharesShard(b)
}

// compare orders two saves of one server from old to new. It returns 0 if nothing tells.
func (f *SaveFacts) compare(other *SaveFacts) int {
	order, proven := compareByFacts(f.save(), other.save())
	if !proven && f.Position != nil && other.Position != nil {
		return slices.Compare(f.Position, other.Position)
	}
	return order
}
