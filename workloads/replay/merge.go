package replay

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"sort"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/load/traffic"
)

// cursor returns the traces of one file in turn, and then io.EOF.
type cursor func() (*input, error)

// inputs holds the open files of one pass over a trace.
type inputs struct {
	*Options
	stops []func()
}

func (s *inputs) close() {
	for _, stop := range s.stops {
		stop()
	}
}

// open returns a cursor for a file.
func (s *inputs) open(ctx context.Context, name string) cursor {
	next, stop := iter.Pull2(func(yield func(*input, error) bool) {
		err := s.eachTrace(ctx, name, func(in *input) error {
			if !yield(in, nil) {
				return errEnough
			}
			return nil
		})
		if err != nil && !errors.Is(err, errEnough) {
			yield(nil, err)
		}
	})
	s.stops = append(s.stops, stop)
	return func() (*input, error) {
		if in, err, ok := next(); ok {
			return in, err
		}
		return nil, io.EOF
	}
}

// visitor gets the content of a trace.
type visitor struct {
	rows     func(*input) error // reads a cache trace
	pipeline func(*pipeline) error
	bad      func(*input, fault) error
}

var errMixed = errors.New("MONITOR logs and cache traces cannot be replayed together")

// walk reads all files once: cache traces one after the other, and MONITOR logs merged by time.
func (o *Options) walk(ctx context.Context, v visitor) error {
	files := inputs{Options: o}
	defer files.close()
	var logs []*monitorLog
	hasRows := false
	for _, name := range o.Files {
		next := files.open(ctx, name)
		for nth := 0; ; nth++ {
			in, err := next()
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				return err
			}
			if (in.isLog() && hasRows) || (!in.isLog() && len(logs) > 0) {
				return fmt.Errorf("%s: %w", in.name, errMixed)
			}
			if hasRows = !in.isLog(); hasRows {
				if err := v.rows(in); err != nil {
					return err
				}
				continue
			}
			log := newMonitorLog(in, v.bad)
			logs = append(logs, log)
			if in.name == name || !Rereadable(name) {
				log.more = onlyLogs(next)
				break
			}
			// The logs of an archive are read at the same time, so each needs the file for itself.
			next = files.open(ctx, name)
			for range nth + 1 {
				if _, err := next(); err != nil {
					return err
				}
			}
		}
	}
	return o.merge(ctx, logs, v.pipeline)
}

func (in *input) isLog() bool { return in.reader.Format() == traffic.Monitor }

func onlyLogs(next cursor) cursor {
	return func() (*input, error) {
		in, err := next()
		if err == nil && !in.isLog() {
			return nil, fmt.Errorf("%s: %w", in.name, errMixed)
		}
		return in, err
	}
}

// logSet returns which lines of the logs count.
func (o *Options) logSet(ctx context.Context) keyset.LogSet {
	switch {
	case o.Survey != nil && o.Survey.logs != nil:
		return *o.Survey.logs
	case o.Recording: // the log of an idle node must not shorten the others
		return keyset.LogSet{}
	}
	return keyset.CheckLogs(ctx, o.Files)
}

// merge calls visit with the pipelines of all logs in the order of their times, up to o.Limit.
func (o *Options) merge(ctx context.Context, logs []*monitorLog, visit func(*pipeline) error) error {
	var waiting []*monitorLog // by the time of their next line, the earliest last
	wait := func(m *monitorLog) error {
		if m.ahead != nil {
			at := sort.Search(len(waiting), func(i int) bool { return waiting[i].ahead.Nanos <= m.ahead.Nanos })
			waiting = slices.Insert(waiting, at, m)
		} else if !errors.Is(m.err, io.EOF) {
			return m.err
		}
		return nil
	}
	var set keyset.LogSet
	if len(logs) > 1 {
		set = o.logSet(ctx)
	}
	for _, m := range logs {
		m.use = set.Use(m.name)
		m.advance()
		if err := wait(m); err != nil {
			return err
		}
	}
	for read := int64(0); len(waiting) > 0; {
		if ctx.Err() != nil {
			return errStopped
		}
		m := waiting[len(waiting)-1]
		waiting = waiting[:len(waiting)-1]
		most := int64(maxPipelineLines)
		if o.Limit > 0 {
			most = min(most, o.Limit-read)
		}
		m.readPipeline(int(most))
		broken := wait(m)
		if len(m.lines) > 0 {
			m.until = m.nanos()
			if len(waiting) > 0 {
				m.until = waiting[len(waiting)-1].ahead.Nanos
			}
			if err := visit(&m.pipeline); err != nil {
				return err
			}
		}
		if read += int64(len(m.lines)); o.Limit > 0 && read >= o.Limit {
			return nil
		}
		if broken != nil {
			return broken
		}
	}
	return nil
}
