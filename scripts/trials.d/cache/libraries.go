package cache

import (
	"bufio"
	"context"
	"embed"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"slotbench/internal/app/analyze/cache"
	"slotbench/internal/text/human"
	"slotbench/scripts/trials.d/trial"
)

// drivers holds the applications. Each takes the name of a library and a port. It reads
// lines of requests in the form ITEM:BYTES, and answers each line with a digit for each
// request: 1 if the cache had the item, and 0 if the application had to compute it.
//
//go:embed drivers
var drivers embed.FS

// library is an application that uses a real library.
type library struct {
	name, interpreter, file string
	// queues is set if jobs are read too, so that only the server can count the hits.
	queues bool
}

var (
	django  = library{"django", "python", "app.py", false}
	dogpile = library{"dogpile", "python", "app.py", false}
	rq      = library{"rq", "python", "app.py", true}
	symfony = library{"symfony", "php", "app.php", false}
	bullmq  = library{"bullmq", "node", "app.cjs", true}
)

type libraryCase struct {
	library
	product, policy string
	// The bytes for keys on the server whose hit ratio is predicted, and on the recorded
	// one; 0: no limit.
	room, recordedRoom int64
}

var libraryCases = []libraryCase{
	{django, "redis7", "allkeys-lru", 1.2e6, 0},
	{django, "valkey", "allkeys-lfu", 1.4e6, 0.7e6},
	{dogpile, "redis7", "allkeys-lru", 1.4e6, 0.7e6},
	{dogpile, "valkey", "volatile-lru", 1e6, 0},
	{symfony, "redis7", "volatile-lru", 2e6, 0},
	{symfony, "valkey", "volatile-lru", 1.6e6, 2.4e6},
	{rq, "redis7", "volatile-lru", 1.5e6, 0},
	{bullmq, "redis7", "volatile-lru", 1.6e6, 0},
}

const (
	libraryItems     = 6000
	libraryValueSize = 2000 // at most
	// librarySlowdown is by how much the libraries get fewer requests than -rate.
	librarySlowdown = 5
	// libraryTolerance is how far a prediction may be off, in all but one of four cases.
	libraryTolerance = 0.03
)

// driver is a running application.
type driver struct {
	cmd      *exec.Cmd
	requests io.WriteCloser
	answers  *bufio.Reader
	hits     []bool
}

func (l *library) start(ctx context.Context, dir string, server *application) (*driver, error) {
	line := trial.Find(l.interpreter)
	if line == nil {
		return nil, fmt.Errorf("%s is not installed: see -help", l.interpreter)
	}
	line = append(line, filepath.Join(dir, "drivers", l.file), l.name, strconv.Itoa(server.Node.Port))
	d := &driver{cmd: exec.CommandContext(ctx, line[0], line[1:]...)}
	d.cmd.Stderr = os.Stderr
	var err error
	if d.requests, err = d.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	answers, err := d.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	d.answers = bufio.NewReader(answers)
	return d, d.cmd.Start()
}

func (d *driver) stop() {
	_ = d.requests.Close()
	_ = d.cmd.Wait() // send has reported an early end
}

func (d *driver) send(batch []call) error {
	var words []string
	for _, c := range batch {
		words = append(words, fmt.Sprint(c.key, ":", c.valueBytes))
	}
	_, err := fmt.Fprintln(d.requests, strings.Join(words, " "))
	answers, errRead := d.answers.ReadString('\n')
	if err = errors.Join(err, errRead); err != nil {
		return fmt.Errorf("the application has ended: %w", err)
	}
	for _, digit := range strings.TrimSpace(answers) {
		d.hits = append(d.hits, digit == '1')
	}
	return nil
}

// ratios holds the two hit ratios of the second half of a log.
type ratios struct{ application, keyspace float64 }

// measure runs the application on both servers. It returns the ratios of the server that
// is not recorded, and the arguments with which analyze predicts them.
func (c *libraryCase) measure(ctx context.Context, o options, dir, path string) (r ratios, args []string, err error) {
	rate := max(o.rate/librarySlowdown, batchesPerSecond)
	before := int(leadIn.Seconds()) * rate
	calls, _ := generated(o.seed, func(r *rand.Rand, _ int) call {
		n := skewed(r, libraryItems)
		return call{key: strconv.Itoa(n), valueBytes: sizeOf(n, libraryValueSize)}
	})(before + int(o.duration.Seconds())*rate)
	var servers [2]*application
	var apps [2]*driver
	for i, room := range []int64{c.room, c.recordedRoom} {
		if servers[i], _, err = start(ctx, &testCase{product: c.product, policy: c.policy}, room); err != nil {
			return r, nil, err
		}
		defer servers[i].Close()
		if apps[i], err = c.start(ctx, dir, servers[i]); err != nil {
			return r, nil, err
		}
		defer apps[i].stop()
	}
	limited, recorded := servers[0], servers[1]
	run := func(calls []call) error {
		return pace(ctx, rate, calls, func(batch []call) error { return errors.Join(apps[0].send(batch), apps[1].send(batch)) })
	}
	if err := run(calls[:before]); err != nil {
		return r, nil, err
	}
	if err := dump(ctx, recorded.Addr, path+".rdb"); err != nil {
		return r, nil, err
	}
	stop, err := monitor(recorded, path+".log")
	if err != nil {
		return r, nil, err
	}
	middle := (before + len(calls)) / 2
	err = run(calls[before:middle])
	hits, misses := limited.number("keyspace_hits"), limited.number("keyspace_misses")
	if err = errors.Join(err, run(calls[middle:]), stop()); err != nil {
		return r, nil, err
	}
	hits = limited.number("keyspace_hits") - hits
	misses = limited.number("keyspace_misses") - misses
	r.keyspace = float64(hits) / float64(hits+misses)
	r.application = float64(countHits(apps[0].hits[middle:])) / float64(len(calls)-middle)
	args = []string{path + ".log", path + ".rdb", "--policy", c.policy, "--maxmemory", fmt.Sprint(limited.number("maxmemory"))}
	return r, args, limited.Client.Err
}

// runLibraries holds the predictions for the logs of real libraries against their twin
// servers. analyze gets only what a user has: the log, the RDB file and the question.
func runLibraries(ctx context.Context, o options, dir string) error {
	if err := os.CopyFS(dir, drivers); err != nil {
		return err
	}
	measured := make([]ratios, len(libraryCases))
	args := make([][]string, len(libraryCases))
	failures := make([]error, len(libraryCases))
	var running sync.WaitGroup
	for i, c := range libraryCases {
		running.Go(func() {
			measured[i], args[i], failures[i] = c.measure(ctx, o, dir, filepath.Join(trial.Folder(), fmt.Sprint("library-", i+1)))
		})
	}
	running.Wait()
	table := trial.NewTable("\tlibrary\tserver\tpolicy\trecorded\tapplication\tkeyspace_hits")
	defer table.Print()
	table.Row("\t\t\t\t\tmeasured, predicted\tmeasured, predicted")
	within := 0
	for i, c := range libraryCases {
		var r cache.Report
		if failures[i] == nil {
			failures[i] = analyzeInto(ctx, o, &r, args[i])
		}
		if failures[i] != nil {
			failures[i] = fmt.Errorf("case %d: %w", i+1, failures[i])
			continue
		}
		application, keyspace, off := c.compare(measured[i], &r)
		recorded, verdict := "unlimited", "within 3 points"
		if c.recordedRoom > 0 {
			recorded = "full"
		}
		doubts := r.Notices.Of(cache.ModelDisagrees, cache.ModelInexact, cache.LeftOut, cache.CountsKeys, cache.RefusedWrites,
			cache.UnknownSizes)
		switch {
		case off <= libraryTolerance:
			within++
		case len(doubts) > 0:
			verdict = "off, with a warning: " + doubts[0].Text
		default:
			verdict = "off"
			failures[i] = trial.Verdict(fmt.Errorf("case %d: the prediction is off by more than 3 points, without a warning", i+1))
		}
		table.Cells(strconv.Itoa(i+1), c.name, c.product, c.policy, recorded, application, keyspace, verdict)
	}
	if 4*within < 3*len(libraryCases) {
		failures = append(failures, trial.Verdict(fmt.Errorf("only %d of %d predictions are within 3 points", within, len(libraryCases))))
	}
	return errors.Join(failures...)
}

// compare returns both ratios as measured and predicted, and the larger difference.
func (c *libraryCase) compare(measured ratios, r *cache.Report) (application, keyspace string, off float64) {
	pair := func(measured float64, predicted *float64) string {
		if predicted == nil {
			off = 1
		} else {
			off = max(off, math.Abs(*predicted-measured))
		}
		return human.Percent(measured) + ", " + human.Optional(predicted, human.Percent)
	}
	var answer cache.Point
	if len(r.Answers) > 0 {
		answer = r.Answers[0]
	}
	if !c.queues {
		application = pair(measured.application, answer.Hits)
	}
	keyspace = pair(measured.keyspace, answer.KeyspaceHits)
	return application, keyspace, off
}
