package report

import (
	"cmp"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/tables"
)

// footnote qualifies cells. Its code and subject identify it, so its wording changes no mark.
type footnote struct {
	code    notice.Code
	subject string
	mark    string
	texts   []quoted
	quotes  []assess.Caveat // it says all that these do
}

type quoted struct{ system, text string }

// note returns the footnote with a code and a subject, to which it adds the text of a system.
func (h *headline) note(code notice.Code, subject, system, text string) *footnote {
	at := slices.IndexFunc(h.footnotes, func(f *footnote) bool { return f.code == code && f.subject == subject })
	if at < 0 {
		at = len(h.footnotes)
		h.footnotes = append(h.footnotes, &footnote{code: code, subject: subject, mark: tables.Mark(h.verdict.Marks() + at)})
	}
	f := h.footnotes[at]
	f.texts = append(f.texts, quoted{system, withoutScript(text)})
	return f
}

// qualify gives a cell that is not empty a footnote which the table words itself.
func (h *headline) qualify(c *cell, code notice.Code, text string) {
	if c.text != "" {
		c.marks = append(c.marks, h.note(code, "", "", text))
	}
}

// line returns the footnote below the table. It names the systems if they have different texts.
func (f *footnote) line() human.Line {
	byText := lists.GroupBy(f.texts, func(t quoted) string { return t.text })
	bySystem := lists.GroupBy(f.texts, func(t quoted) string { return t.system })
	parts := lists.Map(byText, func(same []quoted) string {
		if len(byText) == 1 || len(bySystem) == 1 {
			return same[0].text
		}
		return tables.Distinct(lists.Map(same, func(t quoted) string { return t.system })) + ": " + same[0].text
	})
	return human.Line{Text: f.mark + " " + strings.Join(parts, ". "), Tone: human.Fair}
}

// causeNotes words the causes whose evidence the verdict or a warning gives at length.
var causeNotes = map[string]string{
	assess.ByErrors:  "the run had errors, so this may not describe the server",
	assess.ByLoadgen: "loadgen was too busy or late, so the server may do better",
	assess.ByBacklog: "the rate was too high: requests queued, the longer the run the more",
}

// notesOn returns the footnote of a figure, if it needs one.
func (h *headline) notesOn(c *column, f assess.Figure) []*footnote {
	if !h.inSheet {
		f = f.AsShown()
	}
	why := f.Reason
	if why.Code == "" {
		return nil
	}
	if mark, says := h.verdict.Says(why); says {
		return []*footnote{{mark: mark}}
	}
	var own *footnote
	switch isDoubt := f.Kind == assess.Measured && f.Doubt() != nil; {
	case isDoubt && why.Cause == assess.ByNoise:
		own = h.note("noise", "", "", h.noiseText())
	case why.Code == results.RunPartial.Code: // the verdict says why
		own = h.note(why.Code, "", "", "the run is partial")
	case isDoubt && causeNotes[why.Cause] != "":
		own = h.note(notice.Code(why.Cause), "", "", causeNotes[why.Cause])
	case f.Metric == "pause" && f.Kind == assess.AtMost: // one text for all resolutions
		own = h.note(why.Code, f.Metric, "", "no pause showed at this resolution (--pause-probes)")
	case why.Cause == assess.ByStall && len(h.columns) > 1 && closedLoop(c.first()): // one text for all lengths
		own = h.note(why.Code, "", "", "too low: the closed loop sent nothing during a stall; measure with --rate")
		own.quotes = append(own.quotes, why)
	case why.Brief != "": // the ≥ in the cell says the rest
		own = h.note("lower_bound", why.Brief, "", why.Brief)
		own.quotes = append(own.quotes, why)
	default:
		own = h.note(why.Code, "", c.head.String(), why.Text)
		own.quotes = append(own.quotes, why)
	}
	return []*footnote{own}
}

// markOf returns the mark of the footnote that quotes a caveat, or "".
func (h *headline) markOf(is func(assess.Caveat) bool) string {
	for _, f := range h.footnotes {
		if slices.ContainsFunc(f.quotes, is) {
			return f.mark
		}
	}
	return ""
}

// gatesSection returns the outcomes of gates. In the summary of a run, they refer to a footnote instead of repeating it.
func (h *headline) gatesSection(gates []gate.Result) human.Section {
	s := gate.Section(gates)
	for i, g := range gates {
		if mark := h.markOf(func(c assess.Caveat) bool { return c.Text == g.Why }); mark != "" && h.columns[0].brief {
			g.Why = "see " + mark
		}
		if h.showsNoBound(g) {
			g.LowerBound = false
			g.UpperBound = false
		}
		s.Lead[i] = gate.Line(g)
	}
	return s
}

// showsNoBound reports whether the table has dropped the ≥ or ≤ of the figure that a gate has judged.
func (h *headline) showsNoBound(g gate.Result) bool {
	return slices.ContainsFunc(h.columns, func(c *column) bool {
		return (g.Side == "" || g.Side == c.head.String()) && c.figure(g.Metric).HidesBound()
	})
}

// screenNotices returns the warnings that say more than the table and its footnotes.
func (h *headline) screenNotices(all notice.List) notice.List {
	all = lists.Map(all, func(n notice.Notice) notice.Notice {
		if n.Code == tables.OthersKeysOpen.Code {
			n.Text, _, _ = strings.Cut(n.Text, ": ") // the run has announced the effect
		}
		return n
	})
	news, _ := h.splitNotices(all.Prominent())
	return news
}

// splitNotices returns the notices that people need, and the warnings that repeat the verdict or a footnote.
func (h *headline) splitNotices(all notice.List) (news, repeats notice.List) {
	news, repeats = h.verdict.Split(all.Where(h.concerns))
	isFootnote := func(n notice.Notice) bool {
		return n.IsProminent() && !notice.WarnsOfLoss(n) && h.markOf(func(c assess.Caveat) bool { return c.Code == n.Code }) != ""
	}
	return news.Where(func(n notice.Notice) bool { return !isFootnote(n) }), append(repeats, news.Where(isFootnote)...)
}

// concerns reports whether people need a notice below the table. Single runs have no row for memory per key, and
// their cells show which systems migrated, and how.
func (h *headline) concerns(n notice.Notice) bool {
	singleRuns := h.comparison != nil && isSingleRuns(h.comparison)
	switch n.Code {
	case assess.ProbeSwung.Code: // the remark on the peak has its range
		return !h.isOneRun() || !h.columns[0].remarksOnSpread()
	case assess.TailIsLowerBound.Code: // the bounds that remain have a footnote
		return !slices.ContainsFunc(h.columns, func(c *column) bool { return c.figure("p99").HidesBound() })
	case tables.SystemFailed.Code:
		return h.comparison.Side(n.Subject) != nil
	case tables.MemoryMethodDiffers.Code:
		return !singleRuns
	case tables.LoadDiffers.Code:
		return !singleRuns || len(loadDifferences(lists.Map(h.records(), withoutMigrations))) > 0
	}
	return true
}

func withoutMigrations(rec *results.Record) *results.Record {
	still := *rec
	still.Migrations = nil
	still.Config.MigrateSlots = 0
	if rec.Config.MigrateSlots > 0 && len(rec.Config.Events) == 1 { // that of --migrate
		still.Config.Events = nil
	}
	return &still
}

// noiseText words the footnote on noise, from the run that it hit hardest. Only a table without
// a verdict on noise needs it.
func (h *headline) noiseText() string {
	worst := slices.MaxFunc(h.records(), func(a, b *results.Record) int { return cmp.Compare(a.TakenShare(), b.TakenShare()) })
	return clauses("noise may have made this worse", assess.NoiseAdvice(worst))
}

// oneClusterNotes names the systems whose different addresses led to the same cluster.
func (h *headline) oneClusterNotes() (notes []human.Line) {
	nodes := func(c *column) string {
		all := lists.Map(c.first().Nodes, func(n results.Node) string { return n.ID + n.Addr })
		return strings.Join(slices.Sorted(slices.Values(all)), " ")
	}
	existing := lists.Where(h.columns, func(c *column) bool { return !c.first().Target.Launched && c.first().NodesAtStart() > 1 })
	for _, same := range lists.GroupBy(existing, nodes) {
		addrs := lists.Map(same, func(c *column) string { return strings.TrimPrefix(c.first().Config.Target, "redis://") })
		if addrs = slices.Compact(slices.Sorted(slices.Values(addrs))); len(addrs) > 1 {
			notes = append(notes, human.Line{Text: human.Enumerate(addrs, "and") + " are one cluster: each run loaded all of it.", Tone: human.Fair})
		}
	}
	return notes
}
