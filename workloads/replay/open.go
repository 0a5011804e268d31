package replay

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"slotbench/internal/base/unpack"
	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/keyspec"
)

// sniffBytes is the number of leading bytes of a trace that are used to recognise its
// format. It is small, because a pipe may be slow.
const sniffBytes = 4 << 10

// input is one trace of a file. An archive may contain several.
type input struct {
	name   string
	reader *traffic.Reader
	rows   rowCommands
}

// errUntimed is returned when a trace without timestamps is to be replayed at
// its recorded speed.
var errUntimed = errors.New("the trace has no times (Meta's traces have timestamps only since 2024): send its operations in their order, as fast as possible, with --speed 0")

// errEnough ends eachTrace early without a failure.
var errEnough = errors.New("enough was read")

// eachTrace is like eachFile, for the traces. It passes over RDB files, and over the logs of
// nodes that got no command.
func (o *Options) eachTrace(ctx context.Context, path string, use func(*input) error) error {
	return o.eachFile(ctx, path, func(name string, file *bufio.Reader) error {
		switch {
		case isDump(file) && !Rereadable(path):
			return fmt.Errorf("%s: %w", name, errLoneDump)
		case isDump(file), len(o.Files) > 1 && isIdleLog(file):
			return nil
		}
		in := &input{name: name}
		if err := in.open(file, o); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		return use(in)
	})
}

// isIdleLog reports whether a file has at most the reply to MONITOR.
func isIdleLog(file *bufio.Reader) bool {
	head, err := file.Peek(len("+OK\r\n") + 1)
	return errors.Is(err, io.EOF) && (len(head) == 0 || traffic.IsMonitorReply(bytes.TrimSpace(head)))
}

// eachFile calls use for the content of a file, or for each of the members
// of an archive. It stops at the first error and returns it. When ctx ends, a
// blocked read of a pipe returns errStopped.
func (o *Options) eachFile(ctx context.Context, name string, use func(name string, file *bufio.Reader) error) error {
	if name == "-" && o.Stdin == nil {
		return fmt.Errorf("%s: standard input can't be read again", name)
	}
	ctx, cancel := context.WithCancel(ctx)
	pipe := func(in io.Reader) io.Reader { return interruptible(ctx, in) }
	// Open does not get ctx, so that an interrupted read always returns errStopped.
	files, err := unpack.Open(context.Background(), name, unpack.Options{Stdin: o.Stdin, Pipe: pipe})
	if err != nil {
		cancel()
		return fmt.Errorf("%s: %w", name, err)
	}
	defer files.Close()
	defer cancel() // before Close, which may wait for a blocked read
	for {
		file, err := files.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		member := name
		if file.Name != "" {
			member += ":" + file.Name
		}
		if err := use(member, file.Reader); err != nil {
			return err
		}
	}
}

// interruptible wraps a reader so that reads return errStopped once ctx is
// done, even if the underlying reader blocks forever, as a pipe or a terminal
// may. A goroutine does the reading. Once ctx is done, that goroutine exits as
// soon as its current read returns.
func interruptible(ctx context.Context, in io.Reader) io.Reader {
	r, w := io.Pipe()
	context.AfterFunc(ctx, func() { w.CloseWithError(errStopped) })
	go func() {
		_, err := io.Copy(w, in)
		w.CloseWithError(err)
	}()
	return r
}

// open begins to read a trace in the format of the options.
func (in *input) open(file *bufio.Reader, o *Options) (err error) {
	reading := traffic.Options{HeadBytes: sniffBytes, MaxLineBytes: MaxLineBytes}
	if o.Format != "" && o.Format != Auto {
		reading.Format = traffic.Format(o.Format)
	} else if strings.Contains(strings.ToLower(filepath.Base(in.name)), "oraclegeneral") {
		reading.Format = traffic.Oracle
	}
	in.reader, err = traffic.NewReader(file, reading)
	if unknown, ok := errors.AsType[*traffic.UnknownFormat](err); ok {
		return unknownFormat(unknown.Head)
	}
	if err == nil && !in.reader.Timed() && o.Speed > 0 {
		return errUntimed
	}
	return err
}

// unknownFormat returns the error for an input whose beginning is that of no trace.
func unknownFormat(head []byte) error {
	if len(head) == 0 {
		return errors.New("the input is empty: specify a trace")
	}
	if what := unpack.ForeignName(head); what != "" {
		return fmt.Errorf("looks like %s", what)
	}
	return fmt.Errorf("the format of this trace is not recognised: name the format with --trace-format (%s)",
		strings.Join(Formats()[1:], ", "))
}

// Rereadable reports whether a file can be read twice. Pipes cannot.
func Rereadable(name string) bool {
	info, err := os.Stat(name)
	return name != "-" && (err != nil || info.Mode().IsRegular() || info.IsDir())
}

// Recognised reports whether a file's name or content identifies it as a trace.
// It returns false for a file that cannot be read.
func Recognised(name string) bool {
	if !Rereadable(name) {
		return false
	}
	err := new(Options).eachTrace(context.Background(), name, func(*input) error { return errEnough })
	return errors.Is(err, errEnough)
}

// maxChecked limits how much of a file Check reads: it looks for an operation
// that can be replayed among the first maxChecked lines or operations. If the
// file is longer, it assumes that such an operation comes later.
const maxChecked = 100_000

// Check reads the beginning of every file that can be opened again. It returns
// an error for the first file that is unreadable or has an unknown format, or if
// no file contains an operation.
func (o *Options) Check() error {
	var empty []error
	found := false
	for _, name := range o.Files {
		if !Rereadable(name) {
			found = true
			continue
		}
		var reasons error // why the traces of this file have no operation
		err := o.eachTrace(context.Background(), name, func(in *input) error {
			why := in.whyEmpty()
			if why == "" {
				return errEnough
			}
			reasons = errors.Join(reasons, fmt.Errorf("%s: found no operation in the %s trace format: %s", in.name, in.reader.Format(), why))
			return nil
		})
		switch {
		case errors.Is(err, errEnough):
			found = true
		case err != nil:
			return err
		case reasons != nil:
			empty = append(empty, reasons)
		}
	}
	if found {
		return nil
	}
	return cmp.Or(errors.Join(empty...), fmt.Errorf("%s: found no traffic: the MONITOR logs are missing or empty", o.Files[0]))
}

// whyEmpty returns the reason why no operation of a file can be replayed, or ""
// if one can be.
func (in *input) whyEmpty() string {
	badLines, skipped, first := 0, 0, ""
	for range maxChecked {
		sent, err := in.tryNext()
		bad, isBad := errors.AsType[fault](err)
		switch {
		case errors.Is(err, io.EOF) && badLines+skipped == 0:
			return "it is empty"
		case errors.Is(err, io.EOF) && badLines == 0:
			return fmt.Sprintf("%d operations, none of a kind that is replayed", skipped)
		case errors.Is(err, io.EOF):
			return fmt.Sprintf("%d bad lines, the first of them: %s", badLines, first)
		case isBad:
			badLines++
			first = cmp.Or(first, in.reader.Where()+": "+bad.reason)
		case err != nil || sent:
			return "" // an operation was found, or the replay will report the error itself
		default:
			skipped++
		}
	}
	return ""
}

// tryNext reads an operation, and reports whether it is of a kind that is replayed.
func (in *input) tryNext() (sent bool, err error) {
	if !in.isLog() {
		return true, in.next(new(entry))
	}
	record, err := in.reader.Next()
	if err != nil {
		return false, faultOf(err)
	}
	return newRule(keyspec.Find(record.Command.Args)).role != roleRefused, nil
}
