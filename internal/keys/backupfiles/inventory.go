// Package backupfiles decides which files of a backup are read. Arguments, folders,
// archives and pipes go through the same steps:
//
//	list.go        lists the files, after archive.go has opened archives
//	kind.go        recognises each by its content
//	saves.go       groups them into saves: the data of one server at one time
//	census.go      skims the names of the keys, if there is anything to decide
//	datafolder.go  keeps what a server would load from its folder
//	maps.go        gives each save the identity in its nodes.conf
//	backups.go     groups the saves into backups, by lineage.go, shards.go, times.go and names.go
//	choose.go      keeps one whole backup, and the saves that the user has named
//	layout.go      finds out whether these are the nodes of a cluster
//	provenance.go  keeps the facts, so that a later backup can be compared with this one
//
// The evidence has one order:
//
//  1. Facts in the files: node ids, epochs, replication ids and offsets, and the time of each save.
//  2. Names that differ only in the digits of a date or time, and agree with those times. Other digits
//     may number servers or clusters. Without dates, the position in one node's append-only file serves.
//  3. Otherwise the files are ambiguous. The choice is then a guess, with a warning that has the
//     command for the other reading, and a command that writes refuses.
//
// The size of a file, the time of its copying and a lower bound of its time never outrank these. That two
// saves are of one shard proves no order. A layout that this evidence does not decide gets the warning, not
// a rule: layouts_test.go has the table of those that are known.
//
// It leaves nothing out silently, and connects to no server. A damaged file stays in the inventory, so
// that its reader reports the damage.
package backupfiles

import (
	"cmp"
	"context"
	"io"
	"slices"
	"sync/atomic"

	"slotbench/internal/base/notice"
	"slotbench/internal/base/scratch"
	"slotbench/internal/text/live"
)

// The notices of an inventory.
var (
	Described   = notice.Define("inventory", notice.Note)           // the lines of Describe
	Duplicate   = notice.Define("duplicate", notice.Note)           // an input is left out, since another has its data
	DatedByDump = notice.Define("dated_by_dump", notice.Note)       // an append-only file may be later than its date
	Overlap     = notice.Define("overlap", notice.Warning)          // keys probably count twice
	Ambiguous   = notice.Define("ambiguous_inputs", notice.Warning) // the user may have meant other files
	MixedDates  = notice.Define("mixed_dates", notice.Warning)      // the servers were saved at different times
	MissingKeys = notice.Define("missing_keys", notice.Warning)     // those of a node, probably
	OtherLayout = notice.Define("topology_ignored", notice.Warning) // a topology among the files does not fit their keys
)

// Options configures Take.
type Options struct {
	Traffic  bool // unless another input has requests, the MONITOR logs next to keys count
	Literal  bool // a file that is named itself is read, whatever it seems to be
	Complete bool // the caller knows that each file is of another server, so there is nothing to choose or to tell
	Plain    bool // the caller reads only saves, and needs them as uncompressed files
	// Command returns the user's command line with some files in place of the arguments, for warnings. It may be nil.
	Command func(args, files []string) string
	// Stdin is the input "-". If it is nil, Take reads from no pipe. Otherwise the
	// caller must read those that remain through Inventory.Pipe.
	Stdin   io.Reader
	Threads int          // 0: one per processor
	Watch   live.Watcher // shows the progress
}

// Inventory is what some arguments stand for.
type Inventory struct {
	Paths         []string // the files, pipes and URLs to read, in the order of the arguments
	Saves         []*Save  // those of them that a server has written
	Layout        *Layout  // nil unless the saves are nodes of one cluster, and no other input has keys
	Notices       notice.List
	scratch.Space // holds what is unpacked, and has the names for it

	o        Options
	read     *atomic.Int64 // bytes
	shards   backup        // one save for each of those among all files
	args     []string
	doubts   []string // about inputs that are left out; they become notices when it is known what is read
	files    []*file
	archives []string // the paths of those that were opened
	pipes    map[string]io.Reader
	closers  []func()
}

// Sources returns the paths of all that the inventory is made of: the arguments, the archives, and
// the files in folders, even the saves that are left out. It omits the files that are skipped.
func (v *Inventory) Sources() []string {
	paths := slices.Concat(v.args, v.archives)
	for _, f := range v.files {
		if f.fate != skipped || f.isSave() {
			paths = append(paths, f.path)
		}
	}
	return paths
}

// Take makes the inventory of files, folders, archives and pipes. It keeps any other
// argument as it is. Unless it fails, the caller must call Close.
func Take(ctx context.Context, args []string, o Options) (*Inventory, error) {
	v := &Inventory{o: o, args: args, read: new(atomic.Int64), pipes: map[string]io.Reader{}}
	defer o.Watch.Begin(live.Reading("looking through the files", v.read, 0))()
	if err := v.take(ctx, args); err != nil {
		v.Close()
		return nil, v.Error(cmp.Or(context.Cause(ctx), err))
	}
	v.Rename(v.Notices)
	return v, nil
}

func (v *Inventory) take(ctx context.Context, args []string) error {
	for _, arg := range args {
		if err := v.list(ctx, arg, len(args) > 1); err != nil {
			return err
		}
	}
	v.addLogsNextToKeys()
	if err := v.findSaves(ctx); err != nil {
		return err
	}
	maps := v.readMaps(ctx)
	mayBeShard := v.o.Plain && len(v.Saves) == 1 && !v.Saves[0].named // other callers count the slots themselves
	if !v.o.Complete && (len(v.Saves) > 1 || mayBeShard || len(maps) > 0) {
		if err := v.takeCensus(ctx); err != nil {
			return err
		}
		v.chooseInFolders(ctx)
		v.identify(ctx, maps)
		v.chooseBackup()
		v.checkFolders()
		v.checkDates()
		v.checkEpochs()
		v.findLayout(maps)
	}
	for _, doubt := range slices.Compact(v.doubts) {
		v.Notices.Addf(Ambiguous, "%s%s.", doubt, v.advise("to read just the others", v.Saves))
	}
	for _, s := range v.Saves {
		if err := v.makeReadable(ctx, s); err != nil {
			return err
		}
	}
	for _, f := range v.files {
		if f.fate == read {
			v.Paths = append(v.Paths, f.path)
		}
	}
	return nil
}

// Doubts returns the warnings that the Paths may be another backup than the user meant, or a mixture. A command that writes refuses then.
func (v *Inventory) Doubts() notice.List { return v.Notices.Of(Ambiguous, MixedDates) }

// AreShards reports whether there are several saves, which are the nodes of a cluster or share no slot.
func (v *Inventory) AreShards() bool {
	d := divisionOf(v.Saves)
	return len(v.Saves) > 1 && (v.Layout != nil || d.alone == d.used)
}

// AreNamed reports whether the user has named each save. For shards, that settles whether they belong together.
func (v *Inventory) AreNamed() bool {
	return !slices.ContainsFunc(v.Saves, func(s *Save) bool { return !s.named })
}

// Pipe returns the whole content of a pipe among the Paths, or nil if Take has not opened it.
func (v *Inventory) Pipe(path string) io.Reader { return v.pipes[path] }

// SaveAt returns the save among the Paths that has a path, or nil.
func (v *Inventory) SaveAt(path string) *Save {
	for _, s := range v.Saves {
		if s.path == path {
			return s
		}
	}
	return nil
}

// IsOneDataFolder reports whether the input is that of one node, with more than a dump.
func (v *Inventory) IsOneDataFolder() bool {
	return len(v.Saves) == 1 && (v.Saves[0].cluster != nil || len(v.Saves[0].parts) > 0)
}

// OnlyDumps reports whether all Paths are RDB files or snapshots.
func (v *Inventory) OnlyDumps() bool {
	return len(v.Saves) == len(v.Paths) && !slices.ContainsFunc(v.Saves, (*Save).isLog)
}

// Compared reports whether the keys of a path were compared with those of the other Saves.
func (v *Inventory) Compared(path string) bool {
	return slices.ContainsFunc(v.Saves, func(s *Save) bool { return s.path == path && s.bySlot != nil })
}

// TrafficFirst returns the Paths with the logs of requests in front.
func (v *Inventory) TrafficFirst() []string {
	var logs, others []string
	for _, f := range v.files {
		if f.fate == read && f.isTraffic() {
			logs = append(logs, f.path)
		} else if f.fate == read {
			others = append(others, f.path)
		}
	}
	return append(logs, others...)
}

// Only returns a view with some of the Paths, which needs no Close.
func (v *Inventory) Only(paths []string) *Inventory {
	view := *v
	view.Paths = paths
	return &view
}

// Close closes the pipes, and removes what was unpacked.
func (v *Inventory) Close() {
	for _, release := range slices.Backward(v.closers) {
		release()
	}
	v.Remove()
}
