package causes

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"slotbench/internal/base/await"
	"slotbench/scripts/trials.d/trial"
)

const (
	duration     = 8 * time.Second // of a measurement
	baselineTime = time.Second / 2 // for which the prober measures before anything strikes
	drawLimit    = 3 * time.Minute
)

// programs names the commands that are judged, in the order of result.diagnoses.
var programs = [...]string{"loadgen run", "analyze latency"}

// bench holds the folders of a trial.
type bench struct {
	dir  string // with the programs and libraries
	keep string // with a folder for each draw
}

// result is a measured draw.
type result struct {
	*draw
	addr              string        // of the victim, for clients
	baseline, tail    time.Duration // the prober's p99 before and during the measurement
	noise             time.Duration // its longest wait outside of the strikes
	dominant          *plant        // nil if nothing was planted
	evidence          evidence
	thread            []threadSample
	setting           string        // that a diagnosis has proposed for a single plant
	longest, remedied time.Duration // the prober's longest wait without and with it
	diagnoses         [len(programs)]diagnosis
}

// measure plants a draw in servers of its own, and lets both programs explain it.
func (b bench) measure(ctx context.Context, d *draw) (*result, error) {
	ctx, cancel := context.WithTimeout(ctx, drawLimit)
	defer cancel()
	folder := filepath.Join(b.keep, d.name)
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return nil, err
	}
	if len(d.plants) == 1 && d.plants[0].event != "" {
		return measureEvent(ctx, d, folder)
	}
	s, err := launchSite(ctx, d, b.dir)
	if err != nil {
		return nil, err
	}
	closeSite := sync.OnceFunc(s.close)
	defer closeSite()
	if err := prepare(ctx, d, s); err != nil {
		return nil, err
	}
	calm, err := probe(ctx, s.announced, baselineTime)
	if err != nil {
		return nil, err
	}
	before, err := s.readInfo()
	if err != nil {
		return nil, err
	}

	r := &result{draw: d, addr: s.announced, baseline: tailLatency(calm, d.nodes)}
	sampling := trial.Go(ctx, 1, func(ctx context.Context, _ int) error {
		r.thread = s.sampleThread(ctx)
		return nil
	})
	began := time.Now()
	strikes := make([][]span, len(d.plants))
	planting := trial.Go(ctx, len(d.plants), func(ctx context.Context, i int) (err error) {
		strikes[i], err = strikeAll(ctx, d.plants[i], s, began)
		return err
	})
	lines := b.commandLines(s.url(), folder, d.length())
	running := trial.Go(ctx, len(lines), func(ctx context.Context, i int) (err error) {
		if slices.ContainsFunc(d.plants, func(p *plant) bool { return p.only != "" && p.only != programs[i] }) {
			r.diagnoses[i].skipped = true
			return nil
		}
		r.diagnoses[i], err = diagnose(ctx, lines[i], folder)
		return err
	})
	waits, err := probe(ctx, s.announced, d.length())
	if err := errors.Join(err, running.Wait(), planting.Stop(), sampling.Stop()); err != nil {
		return nil, err
	}

	r.tail = tailLatency(waits, d.nodes)
	r.noise = longestUnplanted(waits, strikes)
	if len(d.plants) > 0 {
		r.dominant = d.plants[dominant(waits, r.tail, strikes)]
	}
	if r.evidence, err = s.readEvidence(before); err != nil {
		return nil, err
	}
	closeSite()
	r.longest = longestUnplanted(waits, nil)
	if r.setting = r.proposedSetting(); r.setting != "" {
		if r.remedied, err = b.longestWith(ctx, d, r.setting); err != nil {
			return nil, fmt.Errorf("with %s: %w", r.setting, err)
		}
	}
	return r, os.WriteFile(filepath.Join(folder, "planted.txt"), []byte(r.describe(strikes)), 0o644)
}

// measureEvent lets loadgen plant a draw as an event of its run.
func measureEvent(ctx context.Context, d *draw, folder string) (r *result, err error) {
	r = &result{draw: d, dominant: d.plants[0]}
	r.diagnoses[1].skipped = true
	r.diagnoses[0], err = diagnose(ctx, []string{
		trial.Program("loadgen"), "run", "local:redis", "--binary", trial.Server(d.server)[0], "--replicas", "1", "--keys", "1000", "--rate", "500",
		"--server-arg", "cluster-node-timeout 1000", "--event", r.dominant.event, "--duration", duration.String(), "--warmup", "500ms",
		"--out", filepath.Join(folder, "run"), "--format", "json",
	}, folder)
	return r, err
}

// longestWith lets the plant of a draw strike once more in new servers with a setting, and returns
// the longest wait of a PING. A client writes meanwhile, as the load did.
func (b bench) longestWith(ctx context.Context, d *draw, setting string) (time.Duration, error) {
	s, err := launchSite(ctx, d, b.dir)
	if err != nil {
		return 0, err
	}
	defer s.close()
	if err := errors.Join(prepare(ctx, d, s), s.do(strings.Fields("CONFIG SET "+setting)...)); err != nil {
		return 0, err
	}
	planting := trial.Go(ctx, 2, func(ctx context.Context, i int) (err error) {
		for err == nil && await.Pause(ctx, sampleInterval) == nil {
			if i == 0 {
				return d.plants[0].strike(context.WithoutCancel(ctx), s, 0)
			}
			err = s.do("INCR", s.key("visits", 0))
		}
		return err
	})
	waits, err := probe(ctx, s.announced, firstStrike)
	return longestUnplanted(waits, nil), errors.Join(err, planting.Stop())
}

// prepare brings the victim into the state from which the plants strike.
func prepare(ctx context.Context, d *draw, s *site) error {
	for _, p := range d.plants {
		if p.prepare != nil {
			if err := p.prepare(ctx, s); err != nil {
				return fmt.Errorf("preparing %s: %w", p.name, err)
			}
		}
	}
	if d.oldEntries {
		return s.leaveOldEntries()
	}
	if err := errors.Join(s.do("SLOWLOG", "RESET"), s.do("LATENCY", "RESET")); err != nil {
		return err
	}
	return await.Pause(ctx, time.Until(s.notBefore.Add(-baselineTime)))
}

// strikeAll carries out the schedule of a plant until ctx ends, and returns the times
// of the strikes.
func strikeAll(ctx context.Context, p *plant, s *site, began time.Time) (strikes []span, err error) {
	times := p.times
	if times == nil {
		times = []time.Duration{0}
	}
	for n, at := range times {
		if await.Pause(ctx, time.Until(began.Add(at))) != nil {
			break
		}
		from := time.Now()
		if err := p.strike(ctx, s, n); err != nil && ctx.Err() == nil {
			return nil, fmt.Errorf("planting %s: %w", p.name, err)
		}
		strikes = append(strikes, span{from, time.Now()})
	}
	return strikes, nil
}

func (b bench) commandLines(url, folder string, length time.Duration) [len(programs)][]string {
	return [...][]string{
		{trial.Program("loadgen"), "run", url, "--rate", "3000", "--keys", "1000", "--warmup", "500ms",
			"--duration", length.String(), "--allow-data", "--allow-eviction", "--preload-rate", "0",
			"--out", filepath.Join(folder, "run"), "--format", "json"},
		b.analyzeLine(url, length),
	}
}

func (b bench) analyzeLine(url string, length time.Duration) []string {
	return []string{trial.Program("analyze"), "latency", url, "--duration", length.String(), "--format", "json"}
}

// diagnose runs a program, keeps its output in folder, and returns its diagnosis. Without
// a report, the diagnosis holds the failure. The exit code does not count, since a run
// with timeouts has a diagnosis too.
func diagnose(ctx context.Context, line []string, folder string) (diagnosis, error) {
	var report struct{ Diagnosis diagnosis }
	ran, err := trial.Run(ctx, line...)
	if errJSON := json.Unmarshal(ran.Stdout, &report); errJSON != nil {
		report.Diagnosis.failure = cmp.Or(err, errJSON)
	}
	path := filepath.Join(folder, filepath.Base(line[0]))
	return report.Diagnosis, errors.Join(os.WriteFile(path+".json", ran.Stdout, 0o644), os.WriteFile(path+".log", ran.Stderr, 0o644))
}

// describe returns all that the trial knows of a draw.
func (r *result) describe(strikes [][]span) string {
	var text strings.Builder
	fmt.Fprintf(&text, "%s: %v\nnode: %s\n", r.name, r.draw, r.addr)
	fmt.Fprintf(&text, "prober: p99 %s ms, and %s ms before; longest wait outside of the strikes %s ms\n",
		millis(r.tail), millis(r.baseline), millis(r.noise))
	for i, p := range r.plants {
		fmt.Fprintf(&text, "strikes of %s (UTC):", p.name)
		for _, strike := range strikes[i] {
			fmt.Fprintf(&text, " %s+%sms", strike.from.UTC().Format("15:04:05.000"), millis(strike.length()))
		}
		text.WriteString("\n")
	}
	text.WriteString(r.evidence.String())
	for i, d := range r.diagnoses {
		for _, c := range d.Causes {
			fmt.Fprintf(&text, "%s: %s: %s\n", programs[i], c.Kind, c.Text)
		}
	}
	return text.String()
}
