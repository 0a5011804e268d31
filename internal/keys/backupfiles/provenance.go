package backupfiles

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/cespare/xxhash/v2"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/unpack"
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
	// Path names the save, and Argument the file, folder or archive that the user gave for it.
	// Both are relative to the current folder if they lie in it. A pipe has neither.
	Path      string   `json:"path,omitempty"`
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

// descriptor matches the paths that stand for another input in every process.
var descriptor = regexp.MustCompile(`^/dev/(stdin$|fd/)|^/proc/[^/]+/fd/`)

func (s *Save) facts(bytes int64) SaveFacts {
	f := SaveFacts{Shard: s.members, Epoch: s.epoch}
	if s.argument != "-" && unpack.Exists(s.argument) && !descriptor.MatchString(s.argument) {
		f.Path = normalPath(s.name)
		f.Argument = normalPath(s.argument)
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

// normalPath returns one spelling for all of a path. It follows no link, since a link such as latest/ is meant to change.
func normalPath(path string) string {
	here, err := os.Getwd()
	if err != nil {
		return filepath.Clean(path)
	}
	if !filepath.IsAbs(path) {
		path = filepath.Join(here, path)
	}
	if below, err := filepath.Rel(here, path); err == nil && filepath.IsLocal(below) {
		return below
	}
	return filepath.Clean(path)
}

// save returns a dump with these facts and a name, to which the rules for saves apply.
func (f *SaveFacts) save(name string) *Save {
	return &Save{
		file:     &file{kind: dump},
		header:   rdb.Info{CreatedUnix: f.SavedUnix, ReplicationOffset: f.Offset},
		history:  f.History,
		naming:   namingOf(name),
		identity: identity{members: f.Shard, epoch: f.Epoch, hasEpochs: f.Epoch > 0},
	}
}

// Proof is the evidence that two backups are of the same servers. A greater one is stronger.
type Proof int

// The proofs.
const (
	NoProof     Proof = iota
	SamePath          // or paths that differ only in a date
	SameID            // of a node or a replication history
	SameContent       // the same files
)

// Relation is what a backup is to an earlier one.
type Relation struct {
	Proof   Proof
	Older   bool // it has the data of an earlier time
	Partial bool // it may lack some of the servers
}

// RelationTo compares a backup with one that was read before, by the evidence in the order of the package's comment.
// Different replication ids prove nothing, since a restart changes them.
func (p *Provenance) RelationTo(earlier *Provenance) (r Relation) {
	if p.Content == earlier.Content {
		return Relation{Proof: SameContent}
	}
	if p.isOfOtherNodes(earlier) {
		return Relation{Older: p.latest().compare(earlier.latest()) < 0}
	}
	counterparts := 0
	paths := lists.Map(p.Saves, func(f SaveFacts) *datedPath { return datedPathOf(f.Path, f.SavedUnix) })
	for _, old := range earlier.Saves {
		found := false
		oldPath := datedPathOf(old.Path, old.SavedUnix)
		for n, now := range p.Saves {
			if proof := now.proofFor(&old, paths[n], oldPath); proof != NoProof {
				found = true
				r.Proof = max(r.Proof, proof)
				r.Older = r.Older || now.compare(&old) < 0
			}
		}
		if found {
			counterparts++
		}
	}
	if r.Proof == NoProof { // within one folder or archive, the subfolders may have new names each time
		now, old := p.latest(), earlier.latest()
		r.Older = now.compare(old) < 0
		path, oldPath := datedPathOf(now.asNamed(), now.SavedUnix), datedPathOf(old.asNamed(), old.SavedUnix)
		if isSamePath(path, oldPath, now.save(path.name), old.save(oldPath.name)) {
			r.Proof = SamePath
		}
		counterparts = len(p.Saves)
	}
	r.Partial = !p.Whole && min(counterparts, len(p.Saves)) < len(earlier.Saves)
	return r
}

// MayFollow reports whether a backup is later than another, and no ids show them to be of different servers.
func (p *Provenance) MayFollow(earlier *Provenance) bool {
	return !p.isOfOtherNodes(earlier) && p.latest().compare(earlier.latest()) > 0
}

// SharesPath reports whether two backups have a save at exactly the same path. A pipe has no path.
func (p *Provenance) SharesPath(other *Provenance) bool {
	return slices.ContainsFunc(p.Saves, func(a SaveFacts) bool {
		return a.Path != "" && slices.ContainsFunc(other.Saves, func(b SaveFacts) bool { return a.Path == b.Path || a.asNamed() == b.asNamed() })
	})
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

func (f *SaveFacts) proofFor(other *SaveFacts, path, otherPath *datedPath) Proof {
	switch a, b := f.save(f.Path), other.save(other.Path); {
	case a.sharesHistory(b), a.sharesShard(b):
		return SameID
	case isSamePath(path, otherPath, a, b):
		return SamePath
	}
	return NoProof
}

// asNamed returns the path of a save without the folders between the argument and the file.
func (f *SaveFacts) asNamed() string {
	if f.Path == f.Argument {
		return f.Path
	}
	return filepath.Join(f.Argument, filepath.Base(f.Path))
}

func isSamePath(a, b *datedPath, ofA, ofB *Save) bool {
	_, dated := compareDates(a, b, ofA, ofB)
	return dated || (a.name != "" && a.name == b.name)
}

// compare orders two saves of one server from old to new. It returns 0 if nothing tells.
func (f *SaveFacts) compare(other *SaveFacts) (order int) {
	a, b := f.save(f.Path), other.save(other.Path)
	if order, proven := compareByFacts(a, b); proven {
		return order
	}
	if byDates, ok := compareDates(datedPathOf(f.Path, f.SavedUnix), datedPathOf(other.Path, other.SavedUnix), a, b); ok {
		order = byDates
	} else if a.stamp != "" && b.stamp != "" {
		order = cmp.Compare(a.stamp, b.stamp)
	}
	if order == 0 && f.Position != nil && other.Position != nil {
		order = slices.Compare(f.Position, other.Position)
	}
	return order
}
