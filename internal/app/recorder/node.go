package recorder

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"slotbench/internal/base/notice"
	"slotbench/internal/load/recording"
	"slotbench/internal/redis/keythread"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/tap"
)

// node records one primary.
type node struct {
	recording.Node
	name    string // begins the names of its files
	options redisclient.Options
	files   *folder

	info      serverinfo.Info   // before the recording
	scripts   map[string]string // by SHA1
	libraries []string
	notices   notice.List
}

// check reads the node's size, and tries MONITOR, so that no server forks in vain.
func (n *node) check(ctx context.Context) error {
	conn, err := tap.Dial(ctx, n.options)
	if err != nil {
		return err
	}
	defer conn.Close()
	replies, err := conn.Exchange([]string{"INFO"}, []string{"MONITOR"})
	if err = cmp.Or(err, replies[1].Err()); err != nil {
		return fmt.Errorf("MONITOR: %w; a recording needs a server and a user that allow it", err)
	}
	n.info = serverinfo.Parse(replies[0].Text)
	return nil
}

// record writes the node's files.
func (n *node) record(ctx context.Context, duration time.Duration, keys string) error {
	conn, err := tap.Dial(ctx, n.options)
	if err != nil {
		return err
	}
	defer conn.Close()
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
	w := &watch{conn: conn, dump: dump}
	n.Log = n.name + ".log"
	if err := n.files.fill(n.Log, func(out *bufio.Writer) error { return w.run(ctx, duration, out) }); err != nil {
		return err
	}
	_ = conn.Close() // ends MONITOR
	if err := n.saveCounters(w, dump != nil); err != nil {
		return err
	}
	n.learnThreads(context.WithoutCancel(ctx), serverinfo.Parse(w.before))
	if dump != nil {
		noDump = dump.wait()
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

// saveCounters keeps what the server said at both ends of the log.
func (n *node) saveCounters(w *watch, synced bool) error {
	n.FromMicros = w.fromMicros
	n.ToMicros = w.toMicros
	n.Cost = w.cost(synced)
	if w.lost != nil {
		n.notices.Add(recording.CutOff.Newf("The log of %s ends early, since its connection failed (%v).", n.Addr, w.lost).About(n.Addr))
	}
	if w.before == "" {
		return nil
	}
	n.Before = n.name + ".before.txt" // even alone, it names the product
	if err := n.files.write(n.Before, w.before); err != nil || w.after == "" {
		return err
	}
	n.After = n.name + ".after.txt"
	return n.files.write(n.After, w.after)
}

// learnThreads notes how a Dragonfly divides its keys. After an error, the recording lacks that.
func (n *node) learnThreads(ctx context.Context, info serverinfo.Info) {
	client := redisclient.New(n.options)
	defer client.Close()
	if evidence, err := keythread.Learn(ctx, client, info); err == nil && !evidence.Empty() {
		evidence.Settle(ctx, client, nil)
		n.Threads = &evidence
	}
}

// followUp asks for what the log names: scripts, and keys unless there is a snapshot.
// noDump is why a snapshot has failed, if it has.
func (n *node) followUp(ctx context.Context, noDump error) error {
	named, err := n.readLog()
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
		err = n.saveTouched(conn, named.keys)
	}
	if err != nil {
		n.notices.Add(keysNotSaved.Newf("The keys of %s are not saved (%v), so a replay will miss them.", n.Addr, err).About(n.Addr))
		return nil
	}
	text := "Only the keys that the log names are saved, and they were read after it: they already hold its writes, and those that it deleted are missing."
	if noDump != nil {
		text += fmt.Sprintf(" The snapshot failed (%v).", noDump)
	}
	n.notices.Add(readLate.New(text))
	return nil
}
