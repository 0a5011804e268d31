package verdict

import (
	"cmp"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/shell"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/tables"
)

// topic stands for the caveats that would share a footnote.
type topic struct {
	key     string
	caveats []assess.Caveat // nil for noise that has decided a status, but no cell of the table
	most    bool            // they cover most of the table, and mark no cell
	mark    string          // of their cells, or ""
}

// effects says what the causes that a status can have do to the results.
var effects = map[string]string{
	assess.ByErrors:  "may not describe the server",
	assess.ByShared:  "may be too pessimistic",
	assess.ByNoise:   "may be too pessimistic",
	assess.ByLoadgen: "may be too pessimistic",
}

// keyOf returns the cause of a caveat if a status can have that cause, and otherwise its own identity.
func keyOf(c assess.Caveat) string {
	isDoubt := effects[c.Cause] != "" && (c.Kind == assess.Measured || c.Code == "many_errors")
	if isDoubt || slices.Contains(backlogs, string(c.Code)) {
		return c.Cause
	}
	return cmp.Or(c.Brief, string(c.Code))
}

// coversMost reports whether caveats apply to over half of the table, and spare no system.
// Only times and rates count, since hardly any caveat applies to the other metrics.
func coversMost(key string, systems []System) bool {
	isCovered := func(f assess.Figure) bool {
		return slices.ContainsFunc(f.AsShown().Caveats, func(c assess.Caveat) bool { return !c.Minor && keyOf(c) == key })
	}
	var covered, all int
	for _, s := range systems {
		timed := lists.Where(s.Figures, func(f assess.Figure) bool { return f.Known && assess.Named(f.Metric).Timed() })
		own := len(lists.Where(timed, isCovered))
		if own == 0 && len(timed) > 0 {
			return false
		}
		covered += own
		all += len(timed)
	}
	return covered > 1 && 2*covered > all
}

// topicsOf returns the causes of the status, and the other caveats that cover most of the table.
func (v Verdict) topicsOf(systems []System) (topics []topic) {
	if len(v.runs) == 0 {
		return nil
	}
	var footnoted []assess.Caveat
	for _, s := range systems {
		footnoted = append(footnoted, lists.Map(s.Figures, func(f assess.Figure) assess.Caveat { return f.AsShown().Reason })...)
	}
	footnoted = slices.DeleteFunc(footnoted, func(c assess.Caveat) bool { return c.Code == "" })
	slices.SortStableFunc(footnoted, func(a, b assess.Caveat) int {
		return cmp.Compare(slices.Index(assess.Causes, a.Cause), slices.Index(assess.Causes, b.Cause))
	})
	marks := 0
	for _, same := range lists.GroupBy(footnoted, keyOf) {
		t := topic{key: keyOf(same[0]), caveats: same}
		t.most = coversMost(t.key, systems)
		if !t.most && !v.isCause(t.key) {
			continue
		}
		if !t.most && t.key != assess.ByBacklog { // whose cells have a ≥ or a ≤
			t.mark = tables.Mark(marks)
			marks++
		}
		topics = append(topics, t)
	}
	hasNoise := slices.ContainsFunc(topics, func(t topic) bool { return t.key == assess.ByNoise })
	if !hasNoise && slices.ContainsFunc(v.runs, isNoisy) {
		topics = append(topics, topic{key: assess.ByNoise})
	}
	return topics
}

// isCause reports whether a cause of caveats belongs to the explanation of a status.
func (v Verdict) isCause(cause string) bool {
	return slices.ContainsFunc(v.runs, func(rec *results.Record) bool {
		switch status := rec.Verdict.Status; cause {
		case assess.ByErrors:
			return status == results.Errors
		case assess.ByShared:
			return slices.Contains(rec.Verdict.Codes, coresShared)
		case assess.ByNoise: // it has a part in almost any status, and a remedy of its own
			return true
		case assess.ByLoadgen:
			return status == results.ClientBound
		case assess.ByBacklog:
			return slices.Contains(backlogs, v.mainReason(rec, false).code)
		}
		return false
	})
}

// isNoisy reports whether noise has had a part in the status of a run.
func isNoisy(rec *results.Record) bool {
	v := rec.Verdict
	return v.Cause != "" && (v.Status == results.Unsteady || v.Status == results.ClientBound)
}

// Says reports whether the verdict says all that the footnote of a caveat would. It then returns the
// mark for the cell, which is "" if that needs none.
func (v Verdict) Says(c assess.Caveat) (mark string, says bool) {
	if t := v.topic(keyOf(c)); t != nil && t.caveats != nil {
		return t.mark, true
	}
	if c.Cause == assess.ByLoadgen && c.Mark() != "" && v.isCause(assess.ByLoadgen) { // the ≥ in the cell leads to it
		return "", true
	}
	return "", c.Mark() != "" && v.quotes(cmp.Or(c.Brief, c.Text)) // likewise
}

// Marks returns the number of marks that the verdict explains. Those of the footnotes follow them.
func (v Verdict) Marks() int {
	return len(lists.Where(v.topics, func(t topic) bool { return t.mark != "" }))
}

func (v Verdict) topic(key string) *topic {
	return lists.Find(v.topics, func(t *topic) bool { return t.key == key })
}

// subject names the results to which a topic applies.
func (t topic) subject() string {
	switch {
	case t.most:
		return "the results"
	case t.mark != "":
		return "the results marked " + t.mark
	}
	return "some results"
}

// withTopic adds the sentences about a topic to others. They leave out a cause that the status has named.
func (v Verdict) withTopic(texts []string, t topic) []string {
	effect := t.subject() + " " + effects[t.key]
	isPartial := v.single != nil && t.key == string(results.RunPartial.Code) // which has a line of its own
	if !v.isCause(t.key) && !isPartial {
		c := t.caveats[0]
		text := shell.DropScript(cmp.Or(c.Brief, c.Text))
		if c.Brief != "" && c.Kind == assess.AtLeast {
			text = "results with ≥ are lower bounds, since " + text
		}
		texts = append(texts, text)
	}
	switch {
	case effects[t.key] == "":
		return texts
	case len(texts) == 1 && !strings.ContainsAny(texts[0], ",:;"): // one clause has room for another
		return []string{texts[0] + ", so " + effect}
	}
	return append(texts, effect)
}

// noiseSentences describes the noise on loadgen's machine, with its effect and its remedy.
func (v Verdict) noiseSentences(t topic) []string {
	effect := t.subject() + " " + effects[t.key]
	if slices.ContainsFunc(v.runsWith(results.ClientBound), isNoisy) {
		effect = "loadgen was late, and " + effect
	}
	return []string{assess.Disturbance(v.noise()) + ", so " + effect, assess.NoiseRemedy(v.noise())}
}

// noise returns the run that was hit hardest, if the verdict describes the noise on loadgen's machine.
// The reasons of a run with agents describe the noise on theirs.
func (v Verdict) noise() *results.Record {
	disturbed := lists.Where(v.allRuns(), func(rec *results.Record) bool { return rec.Disturber() != "" && len(rec.Agents) == 0 })
	if v.topic(assess.ByNoise) == nil || len(disturbed) == 0 {
		return nil
	}
	return slices.MaxFunc(disturbed, func(a, b *results.Record) int { return cmp.Compare(a.TakenShare(), b.TakenShare()) })
}

// noiseIsEverywhere reports whether that noise covers most of the table.
func (v Verdict) noiseIsEverywhere() bool { return v.noise() != nil && v.topic(assess.ByNoise).most }
