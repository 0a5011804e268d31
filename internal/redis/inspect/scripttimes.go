package inspect

import (
	"errors"
	"regexp"
	"slices"
	"strconv"
	"time"
)

// ScriptCalls sums up the calls of a script between two readings. Its times need no TimeScale.
type ScriptCalls struct {
	Script string // as in LogEntry
	Calls  int64
	Took   time.Duration
	// Longest has the times of a few calls, the longest first. Among several calls they are as
	// exact as the server's histogram: to about a tenth.
	Longest []time.Duration
}

// The limits of SourceScripts.
const (
	maxScripts = 256 // every reply has all scripts that have ever run
	maxLongest = 4
)

var errManyScripts = errors.New("there are too many scripts to read it again and again")

// histogram is a script's part of a reply to SCRIPT LATENCY. Times are in microseconds.
type histogram struct {
	calls, sum float64
	middles    []float64           // of the buckets, ascending
	counts     map[float64]float64 // by middle
}

var (
	histogramHead   = regexp.MustCompile(`Count: (\d+) +Average: ([\d.]+)`)
	histogramBucket = regexp.MustCompile(`\[ *(\d+), *(\d+) \) +(\d+)`)
)

func parseHistogram(text string) histogram {
	number := func(digits string) float64 {
		n, _ := strconv.ParseFloat(digits, 64)
		return n
	}
	h := histogram{counts: map[float64]float64{}}
	if m := histogramHead.FindStringSubmatch(text); m != nil {
		h.calls = number(m[1])
		h.sum = h.calls * number(m[2])
	}
	for _, m := range histogramBucket.FindAllStringSubmatch(text, -1) {
		middle := (number(m[1]) + number(m[2])) / 2
		h.middles = append(h.middles, middle)
		h.counts[middle] = number(m[3])
	}
	return h
}

// since returns the calls that an earlier histogram lacks.
func (h histogram) since(before histogram) ScriptCalls {
	c := ScriptCalls{Calls: int64(h.calls - before.calls), Took: time.Duration(h.sum-before.sum) * time.Microsecond}
	if c.Calls == 1 {
		c.Longest = []time.Duration{c.Took}
		return c
	}
	for _, middle := range slices.Backward(h.middles) {
		for n := before.counts[middle]; n < h.counts[middle] && len(c.Longest) < maxLongest; n++ {
			c.Longest = append(c.Longest, time.Duration(middle)*time.Microsecond)
		}
	}
	return c
}

// scriptCalls returns what a reply to SCRIPT LATENCY has gained since the previous one.
func (r *ActivityReader) scriptCalls(reply any) (all []ScriptCalls) {
	rows, _ := reply.([]any)
	if len(rows) > maxScripts {
		r.refused[SourceScripts] = errManyScripts
		return nil
	}
	now := map[string]histogram{}
	for _, row := range rows {
		fields, _ := row.([]any)
		if len(fields) != 2 {
			continue
		}
		sha, _ := fields[0].(string)
		text, _ := fields[1].(string)
		now[sha] = parseHistogram(text)
		if c := now[sha].since(r.scripts[sha]); r.started && c.Calls > 0 && shaPattern.MatchString(sha) {
			c.Script = sha[:shownOfSHA]
			all = append(all, c)
		}
	}
	r.scripts = now
	return all
}
