package truth

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"slotbench/internal/app/experiment/sweep"
	"slotbench/results"
	"slotbench/results/compare"
	"slotbench/scripts/trials.d/trial"
)

// workload has only the commands that the proxy delays, and few keys.
const workload = `name: truth
keys: 100
families:
  - {name: value, key: "value:%d"}
operations:
  - {command: GET, weight: 9}
  - {command: SET, weight: 1}
`

// The limits of a measurement.
const (
	drawLimit  = 10 * time.Minute
	agentLimit = 30 * time.Second // for the first agent to listen
)

// bench holds the programs that measure, and the folder for their files.
type bench struct {
	loadgen string
	server  []string
	dir     string
	machine string // the NAME=VALUE that gives loadgen another machine's defaults, or ""
}

func (b bench) workloadFile() string { return filepath.Join(b.dir, "truth.yaml") }

// measure plants a situation before servers of its own, and lets loadgen measure it.
func (b bench) measure(ctx context.Context, s *situation) (r result, err error) {
	ctx, end := context.WithTimeout(ctx, drawLimit)
	defer end()
	planted := []behaviour{s.planted}
	if s.compares() {
		planted = []behaviour{s.base, s.planted}
	}
	var proxies []*proxy
	var urls []string
	for _, one := range planted {
		var flags []string
		if one.evicts {
			flags = []string{"--maxmemory", evictionMemory, "--maxmemory-policy", "allkeys-lru"}
		}
		server, err := trial.Serve(ctx, b.server, nil, flags...)
		if err != nil {
			return r, err
		}
		defer server.Close()
		p, err := startProxy(server.Addr, one)
		if err != nil {
			return r, err
		}
		defer p.close()
		proxies = append(proxies, p)
		urls = append(urls, "redis://"+p.addr())
	}
	if err := os.RemoveAll(b.folder(s)); err != nil { // a sweep would continue an earlier one
		return r, err
	}
	args := b.arguments(s, urls)
	switch s.instrument {
	case byAgents:
		url, stop, err := b.startAgents(ctx)
		if err != nil {
			return r, err
		}
		defer stop()
		args = append(args, "--join", url, "--agents", "2")
	case byCompare:
		if err := b.makeRuns(ctx, s, urls); err != nil {
			return r, err
		}
	}
	r.situation = s
	var report []byte
	if r.reading, report, err = b.read(ctx, s, args); err != nil {
		return r, err
	}
	var seen witnessed // by the last proxy, which has the planted behaviour
	for _, p := range proxies {
		seen = p.close()
		r.proxyLate = max(r.proxyLate, seen.late)
	}
	if len(report) > 0 {
		r.addWitnessed(seen, report, b.folder(s))
	}
	return r, nil
}

// read runs loadgen and reads its report. loadgen's exit code does not matter
// if there is a report, since that has the reason.
func (b bench) read(ctx context.Context, s *situation, args []string) (r reading, report []byte, err error) {
	line := append([]string{b.loadgen}, args...)
	ran, failure := trial.Run(ctx, line...)
	log := slices.Concat([]byte(strings.Join(line, " ")+"\n"), ran.Stderr)
	if err := os.WriteFile(b.folder(s)+".log", log, 0o644); err != nil {
		return r, nil, err
	}
	if ctx.Err() != nil {
		return r, nil, context.Cause(ctx)
	}
	if len(ran.Stdout) == 0 && ran.State != nil && ran.State.ExitCode() == 1 { // loadgen gave up, and its last line says why
		said := strings.Split(strings.TrimSpace(string(ran.Stderr)), "\n")
		return reading{doubt: said[len(said)-1]}, nil, nil
	}
	if r, err = decode(s.instrument, ran.Stdout); err != nil {
		return r, nil, errors.Join(err, failure)
	}
	return r, ran.Stdout, nil
}

// decode reads the JSON that an instrument printed.
func decode(instrument string, text []byte) (reading, error) {
	switch instrument {
	case byCapacity:
		var c results.Capacity
		err := json.Unmarshal(text, &c)
		return readCapacity(&c), err
	case byVersus, byCompare:
		var c compare.Comparison
		if err := json.Unmarshal(text, &c); err != nil {
			return reading{}, err
		}
		return readComparison(&c)
	case bySweep:
		var found sweep.Result
		if err := json.Unmarshal(text, &found); err != nil {
			return reading{}, err
		}
		return readSweep(&found)
	}
	var rec results.Record
	err := json.Unmarshal(text, &rec)
	return readRun(&rec), err
}

var joinURL = regexp.MustCompile(`--join (nats://\S+)\s`)

// startAgents starts two agents, and returns the URL at which they wait.
func (b bench) startAgents(ctx context.Context) (url string, stop func(), err error) {
	first, err := trial.Start(ctx, b.loadgen, "agent", "--listen", trial.Host+":0", "--name", "a")
	if err != nil {
		return "", nil, err
	}
	err = first.Await(ctx, agentLimit, func() error {
		found := joinURL.FindStringSubmatch(first.Output())
		if found == nil {
			return fmt.Errorf("the agent names no address: %v", first)
		}
		url = found[1]
		return nil
	})
	var second *trial.Command
	if err == nil {
		second, err = trial.Start(ctx, b.loadgen, "agent", "--join", url, "--name", "b")
	}
	if err != nil {
		first.Kill()
		return "", nil, err
	}
	return url, func() {
		second.Kill()
		first.Kill()
	}, nil
}
