// Package record makes a recording of a running server or cluster. It only reads.
//
// Each primary gets a replica's connection, and a [tap.Monitor]:
//
//	PSYNC ── +FULLRESYNC ── the RDB file ── the writes before the log
//	              └─ INFO ── the log ── INFO
//
// A server sends +FULLRESYNC when it takes its snapshot, so the log has no command whose
// effect is in the RDB file. The writes of the round trip in between are taken from the
// replication stream, up to the offset in INFO. Replicas that serve reads get a Monitor too.
//
// Redis does not reveal the source of a script. [AddSources] takes it from the user, right after
// the recording or at any later time.
package record

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/recording"
	"slotbench/internal/load/tap"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/impact"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/internal/text/live"
)

// The notices of a recording.
var (
	readLate       = notice.Define("keys_read_late", notice.Warning)
	keysNotSaved   = notice.Define("keys_not_saved", notice.Warning)
	snapshotFailed = notice.Define("snapshot_failed", notice.Warning)
	writesMissed   = notice.Define("writes_before_log", notice.Warning)
	staggered      = notice.Define("logs_staggered", notice.Note)
)

// The values of Options.Keys.
const (
	Auto    = "auto"    // All if the servers allow it, have room, and use at most MaxAutoBytes, else Touched
	All     = "all"     // a snapshot
	Touched = "touched" // the keys that the log names, read after it
)

// MaxAutoBytes is about what a laptop restores in seconds before each repetition of a replay.
const MaxAutoBytes = 1 << 30

// Options describes a recording.
type Options struct {
	Cluster  inspect.Cluster
	Dir      string // must be empty, or not exist
	Duration time.Duration
	Keys     string
	Watch    live.Watcher      // shows the progress
	Say      func(text string) // tells the cost; calls never overlap

	AllowEviction bool // saves the keys even of a node that has no room for a backlog, or for a value
}

// Record makes a recording. If ctx ends, the logs end early, and the recording is completed.
// After an error, no file is left.
func Record(ctx context.Context, o Options) (r *recording.Recording, err error) {
	t, err := o.Cluster.Topology(ctx)
	if err != nil {
		return nil, err
	}
	r = &recording.Recording{Dir: o.Dir}
	r.Source = endpoint.Redacted(o.Cluster.URL)
	r.Cluster = slices.ContainsFunc(t.Nodes, func(n slot.Node) bool { return n.ID != "" })
	files, err := newFolder(o.Dir)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			files.remove()
		}
	}()
	var saying sync.Mutex
	monitor := tap.MonitorOptions{Duration: o.Duration, Warn: func(text string) {
		saying.Lock()
		defer saying.Unlock()
		o.Say(text)
	}}
	var losses impact.Meter
	defer losses.End()
	byIndex := make([]*node, len(t.Nodes))
	monitors := make([]*tap.Monitor, len(t.Nodes))
	defer func() {
		for _, m := range monitors {
			m.Close()
		}
	}()
	err = o.Cluster.EachNode(ctx, t, func(i int, options redisclient.Options) (err error) {
		if t.Slots(i) == 0 {
			return nil
		}
		n := &node{name: fmt.Sprint("node", i+1), options: options, files: files, allowEviction: o.AllowEviction}
		n.Addr = t.Nodes[i].Addr()
		n.Slots = strings.Join(lists.Map(t.Owned(i), slot.Range.String), " ")
		byIndex[i] = n
		losses.WatchAt(ctx, options)
		err = n.check(ctx, monitor)
		monitors[i] = n.monitor
		return err
	})
	if err != nil {
		return nil, err
	}
	nodes := slices.DeleteFunc(slices.Clone(byIndex), func(n *node) bool { return n == nil })
	if len(nodes) == 0 {
		return nil, errors.New("no node owns a slot, so there is nothing to record")
	}
	if err := o.announce(nodes); err != nil {
		return nil, err
	}
	defer o.Watch.Begin(live.Step("waiting for the snapshots to begin"))()
	replicas := tap.FindReplicas(ctx, o.Cluster, t)
	replicas.Watch(ctx, t, monitors, monitor)
	defer replicas.Close()
	for _, replica := range replicas.Watched() {
		n := byIndex[replica.Primary]
		n.replicas = append(n.replicas, replica)
	}
	began := sync.OnceFunc(func() { o.Watch.Begin(live.Timed("recording", o.Duration)) })
	err = o.Cluster.EachNode(ctx, t, func(i int, _ redisclient.Options) error {
		if byIndex[i] == nil {
			return nil
		}
		return byIndex[i].record(ctx, o.Keys, began)
	})
	if err != nil {
		return nil, err
	}
	r.Notices = losses.Notices("the recording")
	r.Notices.Add(replicas.Notices(ctx)...)
	if r.Cluster {
		r.Topology = "topology.txt"
		err = files.write(r.Topology, topologyText(t))
	}
	return r, errors.Join(err, complete(r, nodes, files))
}

// Outcome returns one line on a recording that was to last for a duration, and reports whether it
// lacks traffic or keys through a failure.
func Outcome(r *recording.Recording, wanted time.Duration, interrupted bool) (line string, failed bool) {
	shortest := slices.Min(lists.Map(r.Nodes, func(n recording.Node) time.Duration { return n.Duration() }))
	line = fmt.Sprintf("saved %s of %s in %s", human.Counted(r.Cost().Requests, "request"), human.Seconds(shortest.Seconds()), r.Dir)
	if shortest == 0 {
		line = fmt.Sprintf("saved %s in %s", human.Counted(r.Cost().Requests, "request"), r.Dir)
	}
	var flaws []string
	if r.Notices.Has(recording.CutOff) || (interrupted && shortest < wanted) {
		flaws = append(flaws, "CUT SHORT")
	}
	if len(r.Notices.Of(keysNotSaved, snapshotFailed)) > 0 {
		flaws = append(flaws, "KEYS MISSING")
	} else if r.Notices.Has(readLate) {
		line += ", with only the keys that they name"
	}
	if flaws != nil {
		line = strings.Join(flaws, ", ") + ": " + line
	}
	return line, len(r.Notices.Of(recording.CutOff, keysNotSaved, snapshotFailed)) > 0
}

// announce chooses which keys to save, and says what the recording costs.
func (o *Options) announce(nodes []*node) error {
	if err := o.checkBacklogs(nodes); err != nil {
		return err
	}
	used := lists.SumOf(nodes, func(n *node) int64 { return n.info.Int("used_memory") })
	if o.Keys == Auto && used > MaxAutoBytes {
		o.Keys = Touched
		o.Say(fmt.Sprintf("%s of memory is in use; only --keys all saves that much", human.Bytes(float64(used))))
	}
	switch {
	case o.Keys == Touched:
		o.Say("the keys that the log names are read with DUMP afterwards")
	case slices.ContainsFunc(nodes, func(n *node) bool { return n.info.Traits().OwnSettings }):
		o.Say("each primary is asked for all its keys, as by a new replica")
	default:
		o.Say("each primary forks and sends all its keys, as for a new replica")
	}
	o.Say(tap.MonitorWarning(o.Duration))
	o.Say(o.Dir + " will hold real keys and values; Ctrl-C ends it early")
	return nil
}

// checkBacklogs rules out a snapshot that a node has no room for, unless the user allows it.
func (o *Options) checkBacklogs(nodes []*node) error {
	for _, n := range nodes {
		switch cost, grave := memoryfit.BacklogCost(n.Addr, n.info); {
		case cost == "" || o.Keys == Touched:
		case !grave || o.AllowEviction:
			o.Say(cost)
		case o.Keys == All:
			return fmt.Errorf("%s: use --keys touched, or accept that with --allow-eviction", cost)
		default:
			o.Keys = Touched
			o.Say("no snapshot is taken: " + cost)
		}
	}
	return nil
}

// topologyText returns the primaries as CLUSTER NODES lists them.
func topologyText(t *slot.Topology) string {
	var text strings.Builder
	for i, n := range t.Nodes {
		fmt.Fprintf(&text, "%s %s@0 master - 0 0 0 connected", n.ID, n.Addr())
		for _, owned := range t.Owned(i) {
			fmt.Fprint(&text, " ", owned)
		}
		text.WriteByte('\n')
	}
	return text.String()
}

// complete writes the scripts and the manifest.
func complete(r *recording.Recording, nodes []*node, files *folder) (err error) {
	var libraries []string
	for _, n := range nodes {
		r.Nodes = append(r.Nodes, n.Node)
		r.Notices = notice.Merge(r.Notices, n.notices)
		libraries = append(libraries, n.libraries...)
		for _, c := range n.commands {
			if !slices.ContainsFunc(r.Commands, func(have keyspec.Description) bool { return have.Name == c.Name }) {
				r.Commands = append(r.Commands, c)
			}
		}
		for sha, text := range n.scripts {
			if name := recording.ScriptName(sha); !slices.Contains(r.Scripts, name) {
				r.Scripts = append(r.Scripts, name)
				err = cmp.Or(err, files.write(name, text))
			}
		}
	}
	slices.Sort(r.Scripts)
	slices.Sort(libraries)
	for i, text := range slices.Compact(libraries) {
		r.Libraries = append(r.Libraries, recording.LibraryName(i+1))
		err = cmp.Or(err, files.write(r.Libraries[i], text))
	}
	if err != nil {
		return err
	}
	r.Notices.Add(seams(r.Nodes)...)
	if err = r.Save(); err != nil {
		_ = os.Remove(r.Path(recording.ManifestName))
	}
	return err
}

// notableStagger is the share of a recording by which its logs may begin apart. A replay's
// mean rate is lower by that share, and workload fidelity allows 5 %.
const notableStagger = 0.05

// seams returns the notices on where the logs begin.
func seams(nodes []recording.Node) (notices notice.List) {
	var missed int64
	first := nodes[0].FromMicros
	last := first
	for _, n := range nodes {
		if n.MissedBytes != nil {
			missed += *n.MissedBytes
		}
		first = min(first, n.FromMicros)
		last = max(last, n.FromMicros)
	}
	if missed > 0 {
		notices.Addf(writesMissed, "Writes of %s ran between the snapshot and the log, and are in neither. "+
			"If a replay differs from the recording, as that of a job queue may, record again.", human.Bytes(float64(missed)))
	}
	if apart := float64(last-first) / 1e6; apart > notableStagger*nodes[0].Duration().Seconds() {
		notices.Addf(staggered, "The logs begin up to %s apart, each at its node's snapshot, "+
			"so the first and last part of the recording lack some nodes. A longer recording makes that matter less.", human.Seconds(apart))
	}
	return notices
}
