package causes

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/scripts/trials.d/trial"
)

// diagnosis is the part of a program's JSON that is judged. The trial declares it by
// itself, so that a renamed field is noticed.
type diagnosis struct {
	Causes      []namedCause
	Unexplained string
	Began       time.Time
	Stalls      []struct {
		Node   string
		At     float64 `json:"at_seconds"`
		Millis float64
	}
	Accounts []struct {
		Node    string
		Seconds float64
		Busy    float64 `json:"busy_seconds"`
	}
	failure error // of the program
	skipped bool  // the program cannot see the plant
}

type namedCause struct{ Kind, Node, Command, Client, Text, Setting string }

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

// starved reports whether the kernel kept the victim waiting for a CPU for a third of a stall.
func (r *result) starved(d diagnosis) bool {
	for _, s := range d.Stalls {
		from, length := d.Began.Add(seconds(s.At)), seconds(s.Millis/1e3)
		if _, waited := threadDuring(r.thread, span{from, from.Add(length)}); s.Node == r.addr && waited >= max(sampleInterval, length/3) {
			return true
		}
	}
	return false
}

// busyRatio returns the victim's busy time in the account of analyze latency over that in /proc.
func (r *result) busyRatio() (ratio float64, known bool) {
	d := r.diagnoses[1]
	for _, a := range d.Accounts {
		// The samples are too coarse for a thread that hardly ran.
		if ran, _ := threadDuring(r.thread, span{d.Began, d.Began.Add(seconds(a.Seconds))}); a.Node == r.addr && ran > 2*sampleInterval {
			return a.Busy / ran.Seconds(), true
		}
	}
	return 0, false
}

// proposedSetting returns the setting that a program proposes for a single plant, or "".
func (r *result) proposedSetting() string {
	for _, c := range slices.Concat(r.diagnoses[0].Causes, r.diagnoses[1].Causes) {
		if len(r.plants) == 1 && r.fits(c, r.plants[0]) && c.Setting != "" {
			return c.Setting
		}
	}
	return ""
}

// ownDelay is the kind for the delay of the measuring program. It is neither right nor wrong.
const ownDelay = "load-generator"

// A plant has raised p99 if that has grown both by this factor and by this time.
const (
	raisedFactor = 3
	raisedBy     = 3 * time.Millisecond
)

func (r *result) raised() bool {
	return r.dominant.unfelt || r.tail >= max(raisedFactor*r.baseline, r.baseline+raisedBy)
}

func (r *result) shown() bool { return r.dominant.shows == nil || r.dominant.shows(r.evidence) }

// due reports whether the programs must name the dominant plant.
func (r *result) due() bool { return r.dominant != nil && r.raised() && r.shown() }

// fits reports whether a named cause is a plant, on the right node and of another client.
func (r *result) fits(c namedCause, p *plant) bool {
	return c.Kind == p.kind && (c.Node == r.addr || p.event != "") && c.Client != "own" && (p.command == "" || c.Command == p.command)
}

func (r *result) names(d diagnosis, p *plant) bool {
	return slices.ContainsFunc(d.Causes, func(c namedCause) bool { return r.fits(c, p) })
}

func (r *result) namesAll(d diagnosis) bool {
	return !slices.ContainsFunc(r.plants, func(p *plant) bool { return !r.names(d, p) })
}

// wrongCauses returns the named causes that were not planted.
func (r *result) wrongCauses(d diagnosis) (wrong []string) {
	for _, c := range d.Causes {
		planted := func(p *plant) bool { return r.fits(c, p) || (c.Kind == p.also && c.Node == r.addr) }
		confirmed := len(r.plants) > 0 && c.Kind == "frozen" && c.Node == r.addr && r.starved(d)
		if c.Kind == ownDelay || confirmed || slices.ContainsFunc(r.plants, planted) {
			continue
		}
		words := []string{c.Kind, c.Command}
		if c.Node != r.addr && len(r.plants) > 0 {
			words = append(words, "(other node)")
		}
		wrong = append(wrong, strings.Join(strings.Fields(strings.Join(words, " ")), " "))
	}
	return wrong
}

// outcome returns a diagnosis in a few words. Those that count against the program are
// in upper case.
func (r *result) outcome(d diagnosis) string {
	switch wrong := r.wrongCauses(d); {
	case d.skipped:
		return "-"
	case d.failure != nil:
		return "FAILED"
	case len(wrong) > 0:
		return "WRONG: " + strings.Join(wrong, ", ")
	case len(r.plants) > 1 && r.namesAll(d):
		return "both named"
	case r.dominant != nil && r.names(d, r.dominant):
		return "named"
	case r.due():
		return "MISSED"
	}
	return "silent"
}

// totals counts the outcomes of one program.
type totals struct {
	due, named       int
	pairs, bothNamed int
	planted, wrong   int
	empty, silent    int
	failed, allClear int
}

func count(all []*result, program int) (t totals) {
	add := func(counter *int, yes bool) {
		if yes {
			*counter++
		}
	}
	for _, r := range all {
		d := r.diagnoses[program]
		if d.skipped {
			continue
		}
		add(&t.allClear, r.due() && d.Unexplained == "" && !slices.ContainsFunc(d.Causes, func(c namedCause) bool { return c.Kind != ownDelay }))
		isEmpty := len(r.plants) == 0
		isWrong := len(r.wrongCauses(d)) > 0
		add(&t.due, r.due())
		add(&t.named, r.due() && r.names(d, r.dominant))
		add(&t.pairs, len(r.plants) > 1)
		add(&t.bothNamed, len(r.plants) > 1 && r.namesAll(d))
		add(&t.planted, !isEmpty)
		add(&t.wrong, !isEmpty && isWrong)
		add(&t.empty, isEmpty)
		add(&t.silent, isEmpty && !isWrong && d.failure == nil)
		add(&t.failed, d.failure != nil)
	}
	return t
}

// meetsBars reports whether nine of ten causes were named and no wrong one, with no false
// all-clear, and whether 19 of 20 empty draws had no cause.
func (t totals) meetsBars() bool {
	return 10*t.named >= 9*t.due && t.wrong == 0 && t.allClear == 0 && 20*t.silent >= 19*t.empty
}

// overloadedWait is the prober's longest wait outside of the strikes from which on loadgen run
// need not name a cause. Its own requests then suffer too much: it missed a script at 77 and
// 154 ms, which analyze latency still named.
const overloadedWait = 50 * time.Millisecond

// judgeCoarsely returns an error if a program names fewer than half of the planted causes that
// the server has shown, or if a busy time is plainly wrong. It does not ask whether p99 rose,
// since noise hides that on a busy machine.
func judgeCoarsely(all []*result) (err error) {
	for i, program := range programs {
		shown, named := 0, 0
		for _, r := range all {
			excused := i == 0 && r.noise >= overloadedWait
			if d := r.diagnoses[i]; r.dominant != nil && r.shown() && !d.skipped && !excused {
				shown++
				if r.names(d, r.dominant) {
					named++
				}
			}
		}
		if 2*named < shown {
			err = errors.Join(err, fmt.Errorf("%s names only %d of %d planted causes", program, named, shown))
		}
	}
	for _, r := range all {
		if ratio, known := r.busyRatio(); known {
			err = errors.Join(err, trial.Roughly(r.name+": the busy time over that in /proc", ratio, 1))
		}
	}
	return err
}
