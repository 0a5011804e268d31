package benchanalyze

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"slotbench/scripts/trials.d/trial"
)

// input is a file for analyze to read.
type input struct{ name, path string }

// keyShapes holds the kinds of key lines.
var keyShapes = []shape{
	{"keys, 19 bytes", func(random *rand.Rand, line []byte) []byte {
		return fmt.Appendf(line, "user:%013d", random.Uint64N(1e13))
	}},
	{"keys, 8–30 bytes", func(random *rand.Rand, line []byte) []byte {
		line = append(line, [...]string{"user:", "session:", "cart:items:", "p:", "order:2026:"}[random.IntN(5)]...)
		return strconv.AppendUint(line, random.Uint64N(1e6<<random.IntN(44)), 10)
	}},
	{"keys with hash tags", func(random *rand.Rand, line []byte) []byte {
		return fmt.Appendf(line, "{user:%07d}:%d", random.IntN(1e6), random.IntN(1000))
	}},
}

// rdbFiles holds the kinds of RDB files.
var rdbFiles = []struct {
	name             string
	keys, valueBytes int
}{
	{name: "RDB, values of 1 kB", keys: 700_000, valueBytes: 1000},
	{name: "RDB, values of 100 B", keys: 3_000_000, valueBytes: 100},
}

// makeInputs writes the input files. It writes the first key shape in every size
// given by -mb, and the other shapes only in the first size.
func (o *analyzeOptions) makeInputs(ctx context.Context, folder string) (inputs []input, err error) {
	for i, shape := range keyShapes {
		for j, megabytes := range o.megabytes {
			if i > 0 && j > 0 {
				continue
			}
			in := input{shape.name, filepath.Join(folder, fmt.Sprintf("keys-%d-%d", i, megabytes))}
			if err := o.makeKeys(ctx, in.path, megabytes*1e6, shape); err != nil {
				return nil, err
			}
			inputs = append(inputs, in)
		}
	}
	command := trial.Installed(o.server)
	if command == nil {
		fmt.Fprintf(os.Stderr, "scripts/trials bench-analyze: there are no RDB files to read: %s is not installed\n", o.server)
		return inputs, nil
	}
	for i, dump := range rdbFiles {
		in := input{dump.name, filepath.Join(folder, fmt.Sprintf("dump-%d.rdb", i))}
		if err := makeDump(ctx, command, in.path, dump.keys, dump.valueBytes); err != nil {
			return nil, fmt.Errorf("%s: %w", o.server, err)
		}
		inputs = append(inputs, in)
	}
	return inputs, nil
}

// makeKeys writes a file with about size bytes of key lines.
func (o *analyzeOptions) makeKeys(ctx context.Context, path string, size int, s shape) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	defer file.Close()
	random := rand.New(rand.NewPCG(o.seed, 0))
	w := bufio.NewWriterSize(file, 1<<20)
	var line []byte
	for written := 0; written < size && ctx.Err() == nil; written += len(line) {
		line = append(s.key(random, line[:0]), '\n')
		if _, err := w.Write(line); err != nil {
			return err
		}
	}
	return errors.Join(w.Flush(), ctx.Err())
}

// dumpLimit is how long a server may take to create or save the keys.
const dumpLimit = 10 * time.Minute

// makeDump starts a server, fills it using DEBUG POPULATE, and saves an
// RDB file.
func makeDump(ctx context.Context, command []string, path string, keys, valueBytes int) error {
	server, err := trial.Serve(ctx, command, nil, "--enable-debug-command", "yes",
		"--rdbcompression", "no", "--dir", filepath.Dir(path), "--dbfilename", filepath.Base(path))
	if err != nil {
		return err
	}
	defer server.Close()
	server.Client.ReadTimeout = dumpLimit
	replies := server.Client.Send([]string{"DEBUG", "POPULATE", strconv.Itoa(keys), "key", strconv.Itoa(valueBytes)}, []string{"SAVE"})
	return errors.Join(server.Client.Err, replies[0].Err(), replies[1].Err())
}
