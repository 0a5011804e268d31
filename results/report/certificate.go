package report

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/dist"
	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
	"slotbench/results"
)

// certificateSection compares the sent requests with the workload. It shows only
// the figures that most readers need.
func certificateSection(rec *results.Record) human.Section {
	c := rec.Certificate
	if !showsFidelity(rec) {
		return human.Section{}
	}
	t := human.Facts()
	t.Add("mix", "the shares of the operations differ by "+distanceText(c.Mix))
	if c.Slots != nil {
		t.Add("slots", "the shares of the slots differ by "+distanceText(*c.Slots))
	} else {
		t.Add("slots", "not compared: "+c.SlotsNote)
	}
	for _, f := range c.Families {
		t.Add(f.Name, familyText(f))
	}
	for _, o := range c.Operations {
		if o.TTLSeconds != nil {
			t.Add(o.Name, fmt.Sprintf("times to live of %s s on average, requested %s", meanText(o.TTLSeconds.Sent), meanText(o.TTLSeconds.Asked)))
		}
	}
	title := fmt.Sprintf("Workload fidelity: sent and requested load (a sample of %s, 1 in %d)", human.Counted(c.Samples, "request"), c.OneIn)
	return human.Section{ID: sectionCertificate, Title: title, Table: t}
}

// imitationSection compares the load with the recorded traffic that it imitates.
func imitationSection(rec *results.Record) human.Section {
	if len(rec.Imitation) == 0 {
		return human.Section{}
	}
	text := func(value *float64, format func(float64) string) string {
		if value == nil {
			return human.None
		}
		return format(*value)
	}
	t := human.NewTable("per request", "original", "this run", "ratio", "").Texts(4)
	for _, row := range rec.Imitation {
		format, remark := meanText, ""
		if row.Share {
			format = human.Percent
		}
		if row.Differs {
			remark = "differs"
		}
		t.Add(strings.ReplaceAll(row.Metric, "_", " "), text(row.Original, format), text(row.Imitation, format), text(row.Ratio, human.Ratio), remark)
	}
	section := human.Section{Title: "Workload fidelity: this run and the recording", Table: t.WithoutEmpty()}
	switch {
	case rec.Imitation[0].Imitation != nil:
	case len(rec.Events) > 0:
		section.Notes = human.Say("The servers' counters are left out, because they include the run's events.")
	case rec.Counters != nil && rec.Counters.Commands != nil:
		section.Notes = human.Say("The servers' counters are left out, because they may include other clients.")
	}
	return section
}

func distanceText(d results.Distance) string {
	return fmt.Sprintf("%s (by chance alone %s)", human.Percent(d.Distance), human.Percent(d.ByChance))
}

func familyText(f results.CertifiedFamily) string {
	var parts []string
	add := func(format string, args ...any) { parts = append(parts, fmt.Sprintf(format, args...)) }
	if e := f.Exponent; e != nil {
		add("exponent %.3f ± %.3f, requested %g", e.Sent, e.Margin, e.Asked)
	} else {
		add("%s", f.Popularity)
	}
	sizes := func(name string, s *results.CertifiedSizes, spread string) {
		if s != nil {
			add("%s of %s B, requested %s%s", name, meanText(s.Mean.Sent), meanText(s.Mean.Asked), spread)
		}
	}
	sizes("keys", f.KeyBytes, "")
	sizes("values", f.ValueBytes, gapNote(f.ValueSizes))
	if f.TagKeys != nil {
		add("tags of %s keys, requested %s%s", meanText(f.TagKeys.Sent), meanText(f.TagKeys.Asked), gapNote(f.TagSizes))
	}
	return strings.Join(parts, "; ")
}

// gapNote describes the distance between the specified distribution and the one
// that was sent. It returns "" if there is only one bin, or nothing to compare
// with. It does not compare means, since a few large values dominate them.
func gapNote(s *results.CertifiedSpread) string {
	if s == nil || len(s.UpTo) < 2 || len(s.Asked) != len(s.Sent) {
		return ""
	}
	far, byChance := distribution{CertifiedSpread: s}.gap()
	return fmt.Sprintf(" (largest gap %s, by chance below %s)", human.Percent(far), human.Percent(byChance))
}

// meanText returns a mean with three significant digits.
func meanText(x float64) string { return human.Significant(x, 3) }

// maxSpreads limits how many distributions are drawn. The table lists all of
// them.
const maxSpreads = 24

// distribution is one distribution of the certificate: how requests spread over
// the values of a property, grouped into bins.
type distribution struct {
	family, of string
	ranks      bool // the bins are ranks of keys by popularity, not sizes; the first bins hold few keys
	*results.CertifiedSpread
}

// spreads returns the certificate's distributions that have more than one bin.
// A picture of a single bin would show nothing.
func spreads(c *results.Certificate) []distribution {
	if c == nil {
		return nil
	}
	var all []distribution
	for _, f := range c.Families {
		for _, s := range []distribution{
			{f.Name, "popularity", true, f.Ranks}, {f.Name, "value bytes", false, f.ValueSizes},
			{f.Name, "key bytes", false, f.KeySizes}, {f.Name, "keys of the tag", false, f.TagSizes},
		} {
			if s.CertifiedSpread != nil && len(s.UpTo) > 1 && len(s.Sent) == len(s.UpTo) && (len(s.Asked) == 0 || len(s.Asked) == len(s.UpTo)) {
				all = append(all, s)
			}
		}
	}
	return all
}

// distributionsPicture compares the requests that were sent with the workload's
// specification, in one small chart per distribution.
func distributionsPicture(rec *results.Record) []human.Picture {
	all := spreads(rec.Certificate)
	if len(all) == 0 {
		return nil
	}
	panels := plot.Panels{
		Title: "Requested and sent distributions",
		Description: "For each key pattern: the share of the requests that one key gets, by its rank of popularity, on logarithmic axes; " +
			"and the share of the requests with values, keys and tags up to a given size. The table says how far apart the requested and sent sizes are.",
		Legend: []plot.Line{{Name: "requested"}, {Name: "sent", Shape: plot.Dots}}, Band: "95 of 100 by chance",
	}
	for _, s := range all[:min(len(all), maxSpreads)] {
		panels.Panels = append(panels.Panels, s.panel())
	}
	return picture(sectionCertificate, panels, spreadTable(all))
}

func (s distribution) panel() plot.Curves {
	name := human.Clean(s.family) + ": " + s.of
	if s.ranks {
		return s.rankPanel(name)
	}
	p := plot.Curves{Title: name,
		Description: fmt.Sprintf("The share of the requests with %s up to a size: requested and sent are at most %s apart.", s.of, gapText(s)),
		X:           plot.Axis{Label: s.of, Log: s.UpTo[0] > 0 && float64(s.UpTo[len(s.UpTo)-1]) > 8*float64(s.UpTo[0]), Format: plot.Count},
		Y:           plot.Axis{Label: "share of requests up to", Zero: true, Top: 1, Format: tickShare}}
	sent := s.cumulated("sent", s.Sent)
	sent.Shape = plot.Dots
	p.Lines = []plot.Line{s.requestedCumulated(), sent}
	return p
}

// cumulated returns the cumulative distribution as a line, with a point at the
// end of each bin.
func (s distribution) cumulated(name string, shares []float64) plot.Line {
	line, sum := plot.Line{Name: name, Shape: plot.Bare}, 0.0
	for i, share := range shares {
		sum += share
		line.Add(float64(s.UpTo[i]), min(sum, 1))
	}
	return line
}

// requestedCumulated returns the specified distribution as a staircase, which has no
// points if there is none. Its intervals contain 95 of 100 random samples.
func (s distribution) requestedCumulated() plot.Line {
	line := s.cumulated("requested", s.Asked)
	line.Shape = plot.Steps
	for i, p := range line.Points {
		off := dist.Normal95 * math.Sqrt(max(0, p.Y*(1-p.Y)/float64(s.Samples)))
		line.Points[i].Low = max(0, p.Y-off)
		line.Points[i].High = min(1, p.Y+off)
	}
	if len(line.Points) > 0 {
		line.Points = slices.Insert(line.Points, 0, plot.Point{X: line.Points[0].X})
	}
	return line
}

// rankPanel shows the frequency of keys by rank on logarithmic axes, on which
// Zipf's law is a straight line.
func (s distribution) rankPanel(name string) plot.Curves {
	p := plot.Curves{Title: name, Description: fmt.Sprintf("The share of the requests for a key by its rank of popularity, of %d sampled requests.", s.Samples),
		X: plot.Axis{Label: "rank of the key", Log: true, Format: plot.Count},
		Y: plot.Axis{Label: "requests for one key", Log: true, Format: tickPower}}
	asked, sent := plot.Line{Name: "requested", Shape: plot.Bare}, plot.Line{Name: "sent", Shape: plot.Dots}
	for _, b := range s.rankBins() {
		at := math.Sqrt(float64(b.first) * float64(b.last))
		keys := float64(b.last - b.first + 1)
		if len(s.Asked) > 0 {
			off := dist.Normal95 * math.Sqrt(b.asked/float64(s.Samples))
			asked.Points = append(asked.Points, plot.Point{X: at, Y: b.asked / keys, Low: (b.asked - off) / keys, High: (b.asked + off) / keys})
		}
		if b.sent > 0 { // a logarithmic axis cannot show 0
			sent.Add(at, b.sent/keys)
		}
	}
	p.Lines = []plot.Line{asked, sent}
	return p
}

// rankBin holds the ranks from first to last, and their shares of the requests.
type rankBin struct {
	first, last int64
	asked, sent float64
}

// minExpected is the minimum expected number of requests in a bin of ranks.
// Smaller bins are merged, because many of them would be empty and a logarithmic
// axis cannot show 0.
const minExpected = 5

// rankBins returns the bins of ranks. It merges neighbouring bins in which few
// requests are expected. The last bin also holds the remainder.
func (s distribution) rankBins() []rankBin {
	var all []rankBin
	next := rankBin{first: 1}
	for i, last := range s.UpTo {
		next.last = last
		next.sent += s.Sent[i]
		enough := true
		if len(s.Asked) > 0 {
			next.asked += s.Asked[i]
			enough = next.asked*float64(s.Samples) >= minExpected
		}
		if enough || len(all) == 0 && i == len(s.UpTo)-1 {
			all = append(all, next)
			next = rankBin{first: last + 1}
		}
	}
	if n := len(all); next.last >= next.first && n > 0 {
		all[n-1].last = next.last
		all[n-1].asked, all[n-1].sent = all[n-1].asked+next.asked, all[n-1].sent+next.sent
	}
	return all
}

// gap returns, as far, the largest distance between the specified and the sent
// cumulative distribution (the Kolmogorov-Smirnov statistic). For 95 % of random
// samples from a continuous distribution, that distance is below byChance. It is
// even smaller if there are few distinct values.
func (s distribution) gap() (far, byChance float64) {
	asked, sent := 0.0, 0.0
	for i := range s.Asked {
		asked, sent = asked+s.Asked[i], sent+s.Sent[i]
		far = max(far, math.Abs(asked-sent))
	}
	const kolmogorov = 1.358
	return far, kolmogorov / math.Sqrt(float64(max(1, s.Samples)))
}

func gapText(s distribution) string {
	if len(s.Asked) == 0 {
		return human.None
	}
	far, _ := s.gap()
	return human.Percent(far)
}

// quantile returns a quantile, such as 0.99 for the p99. It is the last value
// of the bin in which the sum of shares reaches the quantile.
func (s distribution) quantile(shares []float64, share float64) string {
	sum := 0.0
	for i, one := range shares {
		sum += one
		if sum >= share-1e-4 { // the tolerance allows for rounded shares
			return human.Count(s.UpTo[i])
		}
	}
	return human.None
}

// spreadTable returns a table with the specified and the sent quantiles of each
// distribution, and the distance between them.
func spreadTable(all []distribution) *human.Table {
	t := human.NewTable("family", "of", "p50 requested", "sent", "p90 requested", "sent", "p99 requested", "sent", "largest gap", "by chance below", "samples").Texts(1)
	for _, s := range all {
		row := []string{human.Clean(s.family), s.of}
		if s.ranks {
			row[1] += ", rank"
		}
		for _, share := range []float64{0.5, 0.9, 0.99} {
			row = append(row, s.quantile(s.Asked, share), s.quantile(s.Sent, share))
		}
		_, byChance := s.gap()
		t.Add(append(row, gapText(s), human.Percent(byChance), human.Count(s.Samples))...)
	}
	return t
}

// tickShare formats a share as the label of a tick.
func tickShare(share float64) string {
	return strconv.FormatFloat(share*100, 'g', 4, 64) + " %"
}

// tickPower formats a number for an axis that spans many orders of magnitude: 10⁻³, 2·10⁻³.
func tickPower(v float64) string {
	if v <= 0 {
		return "0"
	}
	exponent := int(math.Floor(math.Log10(v) + 1e-9))
	power := "10" + strings.NewReplacer("-", "⁻", "0", "⁰", "1", "¹", "2", "²", "3", "³", "4", "⁴", "5", "⁵", "6", "⁶", "7", "⁷", "8", "⁸", "9", "⁹").Replace(strconv.Itoa(exponent))
	if exponent == 0 {
		power = "1"
	}
	if m := math.Round(v / math.Pow10(exponent)); m > 1 {
		return strconv.FormatFloat(m, 'g', 2, 64) + "·" + power
	}
	return power
}
