package record

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/base/outfile"
	"slotbench/internal/load/recording"
	"slotbench/internal/load/tap"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/keythread"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/tuning"
)

// node records one primary.
type node struct {
	recording.Node
	name    string // begins the names of its files
	options redisclient.Options
	files   *folder

	allowEviction bool

	monitor   *tap.Monitor
	replicas  []*tap.Replica    // those that are watched
	info      serverinfo.Info   // before the recording
	scripts   map[string]string // by SHA1
	libraries []string
	commands  []keyspec.Description // of those that the table lacks
	notices   notice.List
}

// check reads the node's size and load, and tries MONITOR, so that no server forks in vain.
func (n *node) check(ctx context.Context, o tap.MonitorOptions) (err error) {
	if n.monitor, err = tap.NewMonitor(ctx, n.options, o); err != nil {
		return err
	}
	conn, err := tap.Dial(ctx, n.options)
	if err != nil {
		return err
	}
	defer conn.Close()
	replies, err := conn.Exchange([]string{"INFO"}, []string{"MONITOR"}, []string{"QUIT"}) // after QUIT, no line is queued
	if err = cmp.Or(replies[1].Err(), err); replies[1].Text != "OK" {
		return fmt.Errorf("MONITOR: %w; a recording needs a server and a user that allow it", err)
	}
	n.info = serverinfo.Parse(replies[0].Text)
	return nil
}

// record writes the node's files. It calls began when the log begins.
func (n *node) record(ctx context.Context, keys string, began func()) error {
	var dump *snapshot
	var noDump error
	if keys != Touched {
		if dump, noDump = n.beginSnapshot(ctx); noDump == nil {
			defer dump.abort()
		} else if keys == All && ctx.Err() == nil {
			return fmt.Errorf("%w; --keys touched works without replication", noDump)
		}
	}
	if ctx.Err() != nil {
		return errors.New("interrupted before the log began, so nothing is saved")
	}
	logging, stop := context.WithCancel(ctx)
	awaitReplicas := n.beginReplicas(logging)
	defer awaitReplicas()
	defer stop()
	l, err := n.monitor.Begin()
	if err != nil {
		return err
	}
	began()
	if dump != nil {
		dump.logBegan <- l.Before
	}
	n.Log = n.name + ".log"
	_, err = n.saveLog(ctx, n.Log, l)
	n.monitor.Close() // each connection takes memory of the server
	if err != nil {
		return err
	}
	n.addNotices(l)
	if err := n.saveCounters(l, dump); err != nil {
		return err
	}
	if err := n.addReplicas(l, awaitReplicas()); err != nil {
		return err
	}
	n.describe(context.WithoutCancel(ctx), serverinfo.Parse(l.Before))
	if dump != nil {
		if noDump = dump.wait(); noDump != nil && ctx.Err() == nil {
			n.notices.Add(snapshotFailed.Newf("The snapshot of %s broke off (%v): check the server's log.", n.Addr, noDump).About(n.Addr))
		}
	}
	n.Touched = dump == nil || noDump != nil
	if !n.Touched {
		n.Dump = n.name + ".rdb"
		n.DumpMicros = n.FromMicros
	}
	if err := n.followUp(context.WithoutCancel(ctx), noDump); err != nil || n.Touched {
		return err
	}
	return n.closeGap(dump) // after followUp has counted the requests that the counters cover
}

// saveLog reads a log into a file.
func (n *node) saveLog(ctx context.Context, name string, l *tap.Log) (lines int64, err error) {
	err = n.files.fill(name, func(out *bufio.Writer) error {
		return l.Read(ctx, func(line []byte) error {
			lines++
			_, err := out.Write(line)
			return err
		})
	})
	return lines, err
}

// rewriteLog replaces the node's log by what content makes of it.
func (n *node) rewriteLog(content func(out *bufio.Writer, log *os.File) error) error {
	path := filepath.Join(n.files.dir, n.Log)
	log, err := os.Open(path)
	if err != nil {
		return err
	}
	defer log.Close()
	return outfile.Replace(path, 0o600, func(file io.Writer) error {
		out := bufio.NewWriterSize(file, bufferBytes)
		return cmp.Or(content(out, log), out.Flush())
	})
}

func (n *node) addNotices(l *tap.Log) {
	for _, found := range l.Notices(recording.CutOff) {
		found.Text += "."
		if found.Code == recording.CutOff.Code && n.info["cluster_enabled"] == "1" {
			found.Text += " Its share of the cluster's requests may seem too small."
		}
		n.notices.Add(found)
	}
}

// saveCounters keeps what the server said at both ends of the log.
func (n *node) saveCounters(l *tap.Log, dump *snapshot) error {
	n.FromMicros = l.FromMicros
	n.ToMicros = l.ToMicros
	n.Cost = clientsCost(l, dump)
	if l.Usual.Seconds > 0 {
		n.CommandsPerSecBefore = &l.Usual.CommandsPerSec
	}
	if l.Before == "" {
		return nil
	}
	n.Before = n.name + ".before.txt" // even alone, it names the product
	if err := n.files.write(n.Before, l.Before); err != nil || !l.Exact {
		return err
	}
	n.After = n.name + ".after.txt"
	return n.files.write(n.After, l.After)
}

// describe notes the server's replicas and settings, and how a Dragonfly divides its keys.
// After an error, the recording lacks that.
func (n *node) describe(ctx context.Context, info serverinfo.Info) {
	client := redisclient.New(n.options)
	defer client.Close()
	n.Replicas = len(n.info.Replicas())
	n.Settings, _ = tuning.Read(func(args ...string) (string, error) {
		lines, err := client.Do(ctx, lists.Map(args, func(arg string) any { return arg })...).StringSlice()
		return strings.Join(lines, "\n"), err
	})
	if evidence, err := keythread.Learn(ctx, client, info); err == nil && !evidence.Empty() {
		evidence.Settle(ctx, client, nil)
		n.Threads = &evidence
	}
}

// followUp asks for what the log names: unknown commands, scripts, and keys unless there is a snapshot.
// noDump is why a snapshot has failed, if it has.
func (n *node) followUp(ctx context.Context, noDump error) error {
	named, err := n.readLog(ctx)
	if err != nil {
		return err
	}
	n.Cost.Requests = named.requests
	conn, err := tap.Dial(ctx, n.options)
	if err == nil {
		defer conn.Close()
		n.readScripts(conn, named.scripts)
	}
	if !n.Touched {
		return nil
	}
	if err == nil {
		err = n.saveTouched(ctx, named.keys)
	}
	if err != nil {
		n.notices.Add(keysNotSaved.Newf("The keys of %s are not saved (%v), so a replay will miss them.", n.Addr, err).About(n.Addr))
		return nil
	}
	text := "Only the keys that the log names are saved, and they were read after it: they already hold its writes, and those that it deleted are missing."
	if noDump != nil && !n.notices.Has(snapshotFailed) {
		text += fmt.Sprintf(" The snapshot failed (%v).", noDump)
	}
	n.notices.Add(readLate.New(text))
	return nil
}
