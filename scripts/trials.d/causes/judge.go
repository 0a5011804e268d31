package causes

import (
	"slices"
	"strings"
	"time"
)

// diagnosis is the part of a program's JSON that is judged. The trial declares it by
// itself, so that a renamed field is noticed.
type diagnosis struct {
	Causes  []namedCause
	failure error // of the program
}

type namedCause struct{ Kind, Node, Command, Client, Text string }

// ownDelay is the kind for the delay of the measuring program. It is neither right nor wrong.
const ownDelay = "load-generator"

// A plant has raised p99 if that has grown both by this factor and by this time.
const (
	raisedFactor = 3
	raisedBy     = 3 * time.Millisecond
)

func (r *result) raised() bool { return r.tail >= max(raisedFactor*r.baseline, r.baseline+raisedBy) }

func (r *result) shown() bool { return r.dominant.shows == nil || r.dominant.shows(r.evidence) }

// due reports whether the programs must name the dominant plant.
func (r *result) due() bool { return r.dominant != nil && r.raised() && r.shown() }

// fits reports whether a named cause is a plant, on the right node and of another client.
func (r *result) fits(c namedCause, p *plant) bool {
	return c.Kind == p.kind && c.Node == r.addr && c.Client != "own" && (p.command == "" || c.Command == p.command)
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
		if c.Kind == ownDelay || slices.ContainsFunc(r.plants, func(p *plant) bool { return r.fits(c, p) }) {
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
	failed           int
}

func count(all []*result, program int) (t totals) {
	add := func(counter *int, yes bool) {
		if yes {
			*counter++
		}
	}
	for _, r := range all {
		d := r.diagnoses[program]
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

// meetsBars reports whether nine of ten causes were named, and no wrong one.
func (t totals) meetsBars() bool {
	return 10*t.named >= 9*t.due && t.wrong == 0 && t.silent == t.empty
}
