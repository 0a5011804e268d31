package keyset

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/effort"
	"slotbench/internal/keys/unpack"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/tap"
	"slotbench/internal/text/human"
)

// surveyInputs finds out whether the operations come from a MONITOR log, and
// whether another input lists the keys. The log then adds only its operations,
// since its keys would otherwise count twice. It also compares the logs, and
// chooses among the inputs that have the same keys.
func (o *Options) surveyInputs(ctx context.Context, inputs []string) {
	o.opsFromLog = o.Monitor > 0
	if o.Format == Auto || o.Format == Monitor {
		o.logs = CheckLogs(ctx, inputs)
	}
	o.preferPrimaries(ctx, inputs)
	for _, name := range inputs {
		if IsLive(name) {
			o.keysListed = o.keysListed || !o.MonitorOnly
		} else if len(inputs) > 1 {
			o.noteFormat(formatOf(ctx, name, *o))
		}
	}
}

// logsFirst returns the inputs with the MONITOR logs in front.
func (o *Options) logsFirst(ctx context.Context, inputs []string) []string {
	var logs, others []string
	for _, name := range inputs {
		if formatOf(ctx, name, *o) == Monitor {
			logs = append(logs, name)
		} else {
			others = append(others, name)
		}
	}
	return append(logs, others...)
}

// noteFormat records that there is an input of this format.
func (o *Options) noteFormat(f Format) {
	o.opsFromLog = o.opsFromLog || f == Monitor
	o.keysListed = o.keysListed || f.listsKeys()
}

// listsKeys reports whether a file of this format has each key of a keyspace once.
func (f Format) listsKeys() bool {
	return slices.Contains([]Format{RDB, AOF, CSV, TSV, JSON, JSONList, Lines, RESP, Numbered, Answers}, f)
}

// formatOf returns the format of a file. It returns Auto if the input cannot be
// read, or can be read only once. It enters an RDB file in o.origins, so that the
// latest of several copies is the one that counts.
func formatOf(ctx context.Context, name string, o Options) (format Format) {
	info, err := os.Stat(name)
	switch {
	case name == "-" || err != nil:
		return Auto
	case info.IsDir():
		return AOF
	case !info.Mode().IsRegular():
		return Auto
	}
	o.Progress = new(atomic.Int64)
	ctx, enough := context.WithCancel(ctx)
	defer enough()
	_ = eachFile(ctx, member{name: name}, &o, func(p member, file *unpack.File) error { // the real reading reports errors
		defer enough() // the first file of an archive stands for all
		in, err := open(p, file, &o)
		if err == nil {
			defer in.close()
			if format = in.note.Format; format == RDB && p.name == name {
				o.dumps[name] = true
				if dump, hasKeys := in.header(); hasKeys {
					o.origins.prefer(name, dump)
					o.sharded[name] = dump.Dragonfly.Shards > 0
				}
			}
		}
		return err
	})
	return format
}

// MonitorWarning returns what a user must know before MONITOR begins.
func MonitorWarning(duration time.Duration) string {
	return fmt.Sprintf("MONITOR for %s: it may halve the server's throughput for that time", duration)
}

// readMonitor reads the commands that running servers execute during o.Monitor.
func (s *Summary) readMonitor(ctx context.Context, url string, o *Options, workers []*worker) error {
	if err := o.addMonitored(ctx, url); err != nil {
		return err
	}
	o.warn(MonitorWarning(o.Monitor))
	from, to := io.Pipe()
	var watched []Watched // set before failure is sent
	failure := make(chan error, 1)
	go func() {
		var err error
		watched, err = RecordMonitor(ctx, url, o.Access, o.Monitor, to)
		failure <- err
		_ = to.Close()
	}()
	own := *o
	own.Format = Monitor
	own.Stdin = from
	own.OneDB = false // the workers skip the commands of other databases
	first := len(s.Inputs)
	err := s.readMember(ctx, member{name: "-"}, &own, workers)
	_ = from.Close() // unblocks the writer if reading has failed
	err = errors.Join(err, <-failure)
	for i := first; i < len(s.Inputs); i++ {
		note := &s.Inputs[i]
		note.Name = Redacted(url)
		note.Notices = MonitorNotices(watched)
		if note.Lines == 0 {
			note.Notices.Addf(EmptyInput, "MONITOR showed no command in %s", o.Monitor)
		}
	}
	for _, w := range watched {
		s.Monitored = max(s.Monitored, min(w.Interval, o.Monitor))
		if n := effort.Between(w.Addr, w.Before, w.After, w.Interval); n != nil {
			s.Efforts = append(s.Efforts, *n)
		}
	}
	effort.Sort(s.Efforts)
	return err
}

// wholeArguments returns the beginning of a MONITOR line up to its last complete
// argument, or nil if there is none.
func wholeArguments(head []byte) []byte {
	for {
		end := bytes.LastIndex(head, []byte(`" "`))
		if end <= 0 {
			return nil
		}
		if head[end-1] != '\\' {
			return append(head[:end+1:end+1], '\n')
		}
		head = head[:end]
	}
}

// MaxMonitor is the longest time for which a command may use MONITOR.
const MaxMonitor = time.Hour

// maxMonitorBytes limits how much RecordMonitor reads from each primary. If the analysis
// is slower than a server, the backlog takes the server's memory until then.
const maxMonitorBytes = 256 << 20

// Watched holds a server's replies to INFO ALL before and after MONITOR. They are empty if
// it refuses INFO.
type Watched struct {
	Addr, Before, After string
	Interval            time.Duration

	ended error // why its log ended early, or nil
}

// The reasons for which a log ends early, but can be used.
var (
	errMonitorFull   = errors.New("the limit of MONITOR's output is reached")
	errMonitorClosed = errors.New("the server has ended MONITOR")
)

// MonitorNotices says why a log of RecordMonitor is shorter than was asked for, if it is.
func MonitorNotices(watched []Watched) (found notice.List) {
	if w := lists.Find(watched, func(w *Watched) bool { return w.ended == errMonitorFull }); w != nil {
		found.Addf(MonitorCut, "MONITOR ended after %s, when %s had sent %s, the limit of --monitor. analyze record takes longer recordings",
			human.Seconds(w.Interval.Seconds()), w.Addr, human.Bytes(maxMonitorBytes))
	}
	if lists.Find(watched, func(w *Watched) bool { return w.ended == errMonitorClosed }) != nil {
		found.Addf(MonitorCut, "A server closed the MONITOR connection early, so its later requests are missing. Check its log and client-output-buffer-limit")
	}
	return found
}

// RecordMonitor records the commands that a cluster's primaries execute during
// the given duration, and writes them in MONITOR's format. It stops early when
// ctx ends, or when a primary has sent maxMonitorBytes. It returns what
// the primaries' own counters say about that time.
func RecordMonitor(ctx context.Context, url string, access inspect.Access, duration time.Duration, w io.Writer) ([]Watched, error) {
	cluster := inspect.Cluster{URL: url, Access: access}
	t, err := cluster.Topology(ctx)
	if err != nil {
		return nil, err
	}
	var mu sync.Mutex
	var watched []Watched
	logging, endAll := context.WithCancel(ctx)
	defer endAll()
	err = cluster.EachNode(ctx, t, func(i int, options redisclient.Options) error {
		if isEmpty(t, i) {
			return nil
		}
		client := redisclient.New(options)
		defer client.Close()
		before, _ := client.Do(ctx, "INFO", "all").Text() // a server that refuses INFO is watched without it
		start := time.Now()
		err := monitorNode(logging, options, duration, func(line []byte) error {
			mu.Lock()
			defer mu.Unlock()
			_, err := w.Write(line)
			return err
		})
		var ended error
		if err == errMonitorFull {
			endAll() // or the busiest node would seem to have no more requests than the others
		}
		if err == errMonitorFull || err == errMonitorClosed {
			ended = err
			err = nil
		}
		after, _ := client.Do(ctx, "INFO", "all").Text()
		mu.Lock()
		defer mu.Unlock()
		watched = append(watched, Watched{options.Addr, before, after, time.Since(start), ended})
		return err
	})
	return watched, err
}

// monitorNode sends MONITOR to one server, and calls write with each line of
// the reply.
func monitorNode(ctx context.Context, options redisclient.Options, duration time.Duration, write func([]byte) error) error {
	conn, err := tap.Dial(ctx, options)
	if err != nil {
		return err
	}
	defer conn.Close()
	limited := &io.LimitedReader{R: conn, N: maxMonitorBytes}
	in := bufio.NewReaderSize(limited, sniffBytes)
	if err := conn.SetDeadline(time.Now().Add(inspect.Timeout)); err != nil {
		return err
	}
	if _, err := tap.Begin(conn, in, "MONITOR"); err != nil {
		return err
	}
	if err := conn.SetDeadline(time.Now().Add(duration)); err != nil {
		return err
	}
	release := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	defer release()
	for cut := false; ; {
		line, err := in.ReadSlice('\n')
		switch {
		case errors.Is(err, bufio.ErrBufferFull): // a command with long values counts with its first arguments
			line = wholeArguments(line)
		case errors.Is(err, os.ErrDeadlineExceeded):
			return nil
		case errors.Is(err, io.EOF) && limited.N == 0:
			return errMonitorFull
		case errors.Is(err, io.EOF):
			return errMonitorClosed
		case err != nil:
			return err
		}
		if !cut && len(line) > 1 {
			if err := write(line[1:]); err != nil {
				return err
			}
		}
		cut = err != nil
	}
}
