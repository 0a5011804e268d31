package reshardings

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"slotbench/internal/text/human"
	"slotbench/scripts/trials.d/trial"
)

// How close a prediction must be.
const (
	bytesTolerance = 0.05
	timeTolerance  = 0.30
	pauseFactor    = 2
)

// method is the prediction of a rehearsal for one way to move slots.
type method struct {
	Name         string  `json:"method"`
	Seconds      float64 `json:"seconds"`
	PauseSeconds float64 `json:"longest_pause_seconds"`
	PauseKey     string  `json:"longest_pause_key"`
	Recommended  bool    `json:"recommended"`
}

// prediction is what a rehearsal says about the command that it prints.
type prediction struct {
	method
	command string
	bytes   float64
}

// outcome is the result of a round.
type outcome struct {
	name       string
	hasBigKeys bool
	predicted  prediction
	ours       *resharding
	cli        *resharding // nil if redis-cli did not reshard
}

// verdict says whether a prediction is close enough.
type verdict string

const (
	met      verdict = "ok"
	missed   verdict = "MISS"
	unjudged verdict = "-"
)

// row compares a predicted result with the true one.
type row struct {
	metric    string
	predicted string
	truth     string
	ratio     string
	bar       string
	verdict   verdict
	cli       string
}

// ratioRow returns a row that is met if predicted/truth lies between low and high.
func ratioRow(metric string, format func(float64) string, predicted, truth, low, high float64) row {
	ratio := predicted / truth
	r := row{metric: metric, predicted: format(predicted), truth: format(truth), verdict: missed}
	r.ratio = fmt.Sprintf("%.2f", ratio)
	r.bar = fmt.Sprintf("%.3g-%.3g", low, high)
	if ratio >= low && ratio <= high {
		r.verdict = met
	}
	return r
}

// rows judges an outcome. Pauses below noise say nothing about the resharding.
func (o outcome) rows(noise time.Duration) []row {
	p := o.predicted
	bytes := ratioRow("bytes", human.Bytes[float64], p.bytes, float64(o.ours.bytes), 1-bytesTolerance, 1+bytesTolerance)
	took := ratioRow("time", human.Seconds, p.Seconds, o.ours.took.Seconds(), 1-timeTolerance, 1+timeTolerance)
	pause := ratioRow("pause", human.Seconds, p.PauseSeconds, o.ours.pause.Seconds(), 1.0/pauseFactor, pauseFactor)
	key := row{metric: "key", predicted: cmp.Or(p.PauseKey, "none"), truth: cmp.Or(o.ours.pauseKey, "none"), bar: "same"}
	isNoise := max(p.PauseSeconds, o.ours.pause.Seconds()) < noise.Seconds()
	if isNoise {
		pause.verdict = unjudged
	}
	switch {
	case isNoise || o.ours.pauseKey == "":
		key.verdict = unjudged
	case p.PauseKey == o.ours.pauseKey:
		key.verdict = met
	default:
		key.verdict = missed
	}
	if o.cli != nil {
		bytes.cli = human.Bytes(o.cli.bytes)
		took.cli = human.Seconds(o.cli.took.Seconds())
		pause.cli = human.Seconds(o.cli.pause.Seconds())
		key.cli = cmp.Or(o.cli.pauseKey, "none")
	}
	return []row{bytes, took, pause, key}
}

// printTable prints the outcomes, and returns an error for each prediction that missed.
func printTable(outcomes []outcome, noise time.Duration) error {
	table := trial.NewTable("\tpredicted\ttrue\tratio\tbar\t\tredis-cli")
	defer table.Print()
	var misses []error
	for _, o := range outcomes {
		table.Row("%s (method: %s)", o.name, o.predicted.Name)
		for _, r := range o.rows(noise) {
			table.Cells("  "+r.metric, r.predicted, r.truth, r.ratio, r.bar, string(r.verdict), r.cli)
			if r.verdict == missed {
				misses = append(misses, fmt.Errorf("%s, %s: predicted %s, true %s", o.name, r.metric, r.predicted, r.truth))
			}
		}
		if o.hasBigKeys && len(o.ours.bigKeys) == 0 {
			misses = append(misses, fmt.Errorf("%s: the command moved no big key, so no long pause was tested", o.name))
		}
	}
	return errors.Join(misses...)
}
