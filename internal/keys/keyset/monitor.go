package keyset

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"slotbench/internal/base/fanout"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/commandtime"
	"slotbench/internal/load/tap"
	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/impact"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/internal/text/live"
)

// readMonitor reads the commands that running servers execute during o.Monitor.
func (s *Summary) readMonitor(ctx context.Context, url string, o *Options, workers []*worker) error {
	if err := o.addMonitored(ctx, url); err != nil {
		return err
	}
	o.Watch.Begin(live.Timed("recording the requests", o.Monitor))
	from, to := io.Pipe()
	var watched Watched // set before failure is sent
	failure := make(chan error, 1)
	go func() {
		var err error
		watched, err = RecordMonitor(ctx, inspect.Cluster{URL: url, Access: o.Access}, tap.MonitorOptions{Duration: o.Monitor, Warn: o.warn}, to)
		failure <- err
		_ = to.Close()
	}()
	own := *o
	own.Format = Monitor
	own.Stdin = from
	own.DBs = nil // the workers skip the commands of other databases
	first := len(s.Inputs)
	err := s.readMember(ctx, member{name: "-"}, &own, workers)
	_ = from.Close() // unblocks the writer if reading has failed
	err = cmp.Or(err, <-failure)
	for i := first; i < len(s.Inputs); i++ {
		note := &s.Inputs[i]
		note.Name = Redacted(url)
		note.topology = watched.topology
		note.Notices = watched.Notices()
		if note.Lines == 0 && err == nil && !note.Notices.Has(MonitorCut) {
			note.Notices.Addf(EmptyInput, "MONITOR showed no command in %s", o.Monitor)
		}
	}
	s.Losses.Add(watched.Losses...)
	s.overlaps.Add(watched.Unwatched...)
	s.Monitored = max(s.Monitored, slices.Min(append(lists.Map(slices.Concat(watched.Logs, watched.Replicas), (*tap.Log).Duration), o.Monitor)))
	for _, l := range watched.Logs {
		if n := commandtime.Between(l.Addr, l.Before, l.After, l.Interval, l.Own.Calls); n != nil {
			s.Efforts = append(s.Efforts, *n)
		}
	}
	commandtime.Sort(s.Efforts)
	s.Clients = append(s.Clients, watched.clients...)
	return err
}

// MaxMonitor is the longest time for which a command may use MONITOR.
const MaxMonitor = time.Hour

// maxMonitorBytes limits how much RecordMonitor reads from each server.
const maxMonitorBytes = 256 << 20

var errMonitorFull = fmt.Errorf("it had sent %s, the limit of --monitor; analyze record takes longer recordings", human.Bytes(maxMonitorBytes))

// Watched is what RecordMonitor has found beside the lines.
type Watched struct {
	Logs      []*tap.Log // of each primary
	Replicas  []*tap.Log // of those that have served reads
	Losses    notice.List
	Unwatched notice.List // on the other replicas

	topology *slot.Topology
	clients  []ServerClients
}

// Notices returns the notices of the logs, without full stops.
func (w Watched) Notices() (found notice.List) {
	for _, l := range slices.Concat(w.Logs, w.Replicas) {
		found.Add(l.Notices(MonitorCut)...)
	}
	return found
}

// RecordMonitor writes the commands of a cluster's primaries, and the reads on its replicas, in MONITOR's
// format. It stops early when ctx ends, at its limit of bytes, or when the log of a primary is cut.
// Calls of o.Warn never overlap.
// It asks for the keys of an unknown command before it writes that: see [tap.Learner].
func RecordMonitor(ctx context.Context, cluster inspect.Cluster, o tap.MonitorOptions, w io.Writer) (watched Watched, err error) {
	t, err := cluster.Topology(ctx)
	if err != nil {
		return watched, err
	}
	watched.topology = t
	o.Warn = onceEach(o.Warn)
	o.Warn(tap.MonitorWarning(o.Duration))
	var losses impact.Meter
	monitors := make([]*tap.Monitor, len(t.Nodes))
	var learner tap.Learner
	defer learner.Close()
	var first sync.Once
	err = cluster.EachNode(ctx, t, func(i int, options redisclient.Options) (err error) {
		if !isEmpty(t, i) {
			first.Do(func() { learner.Server = options }) // the nodes of a cluster have the same commands
			losses.WatchAt(ctx, options)
			monitors[i], err = tap.NewMonitor(ctx, options, o)
		}
		return err
	})
	var replicas tap.Replicas
	if err == nil {
		replicas = tap.FindReplicas(ctx, cluster, t)
		replicas.Watch(ctx, t, monitors, o)
	}
	for _, r := range replicas.List {
		monitors = append(monitors, r.Monitor)
	}
	out := newMergedLog(len(monitors))
	logging, endAll := context.WithCancel(ctx)
	defer endAll()
	written := make(chan error, 1)
	go func() {
		defer endAll()
		written <- out.writeTo(writerFunc(func(lines []byte) (int, error) {
			learnFrom(context.WithoutCancel(ctx), &learner, lines) // after Ctrl-C, the last lines still count
			return w.Write(lines)
		}))
	}()
	logs := make([]*tap.Log, len(monitors))
	errLogs := fanout.AtMost(len(monitors), monitors, func(i int, m *tap.Monitor) (failed error) { // all begin together
		defer m.Close()
		if m == nil || err != nil {
			out.end(i, false)
			return nil
		}
		logs[i], failed = readLog(logging, m, out, i)
		atLimit := failed == nil && (logs[i].Cut == errMonitorFull || logs[i].Cut == errMergeFull)
		if i >= len(t.Nodes) && !atLimit && !replicas.List[i-len(t.Nodes)].Ended(logs[i], failed) {
			logs[i] = nil
			out.end(i, false)
			return nil
		}
		cut := failed != nil || logs[i].Cut != nil
		if out.end(i, cut); cut {
			endAll()
		}
		if failed != nil {
			return fmt.Errorf("%s: %w", t.Nodes[i].Addr(), failed)
		}
		return nil
	})
	watched.Logs = slices.DeleteFunc(slices.Clone(logs[:len(t.Nodes)]), func(l *tap.Log) bool { return l == nil })
	watched.Replicas = slices.DeleteFunc(logs[len(t.Nodes):], func(l *tap.Log) bool { return l == nil || (l.Cut == nil && !l.HasRequests) })
	watched.Losses = losses.Notices("MONITOR")
	if err = cmp.Or(err, errLogs, <-written); err == nil {
		watched.Unwatched = replicas.Notices(ctx)
		watched.clients = clientsOf(logs[:len(t.Nodes)], replicas)
	}
	return watched, err
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

// learnFrom shows whole lines to a learner. That may take round trips, so it happens after the
// lines have left the server's memory.
func learnFrom(ctx context.Context, learner *tap.Learner, lines []byte) {
	var c traffic.Command
	for line := range bytes.Lines(lines) {
		if c.Parse(bytes.TrimSuffix(line, []byte{'\n'})) == nil {
			learner.See(ctx, &c.MonitorLine)
		}
	}
}

// readLog adds the log of one node to those of all.
func readLog(ctx context.Context, m *tap.Monitor, out *mergedLog, node int) (*tap.Log, error) {
	l, err := m.Begin()
	if err != nil {
		return nil, err
	}
	out.begin(node, l.Covered)
	left := maxMonitorBytes
	_ = l.Read(ctx, func(line []byte) error { // its error becomes l.Cut
		if left -= len(line); left < 0 {
			return errMonitorFull
		}
		return out.add(node, line)
	})
	return l, nil
}
