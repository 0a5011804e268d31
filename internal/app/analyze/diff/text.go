package diff

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
)

// Document returns the report in a readable form, with the answer first.
func (r *Report) Document() *human.Document {
	gains, losses := r.gainsAndLosses()
	grew := r.kindsSection("What grew", gains)
	shrank := r.kindsSection("What shrank", losses)
	if r.Growth < 0 {
		grew.Role = human.Detail
	} else {
		shrank.Role = human.Detail
	}
	return &human.Document{Title: "Keyspace growth", Sections: []human.Section{
		{Lead: slices.Concat(r.lead(), r.describeDatabases(), r.describeUnusedSizes(), r.describeOutside(), r.forecastLines()), Table: r.trendTable()},
		gate.Section(r.Gates),
		{Pictures: r.pictures()},
		r.summary(),
		grew,
		shrank,
		report.Detail(r.nodesSection()),
		report.Detail(r.keysSection()),
		report.Detail(r.databasesSection()),
		report.Detail(r.inputsSection()),
		report.Detail(r.assumptionsSection()),
	}}
}

// gainsAndLosses divides the kinds, the largest change first in each list.
func (r *Report) gainsAndLosses() (gains, losses []Kind) {
	for _, k := range r.Kinds {
		if k.Growth > 0 || k.Growth == 0 && k.NewKeys > k.OldKeys {
			gains = append(gains, k)
		} else {
			losses = append(losses, k)
		}
	}
	slices.Reverse(losses)
	return gains, losses
}

// amount formats an amount in the unit of the report.
func (r *Report) amount(x float64) string {
	if r.Unit == "bytes" {
		return human.Bytes(x)
	}
	return human.Counted(int64(math.Round(x)), "key")
}

func (r *Report) signed(x float64) string {
	switch {
	case x < 0:
		return "−" + r.amount(-x)
	case x > 0:
		return "+" + r.amount(x)
	}
	return r.amount(0)
}

// span formats a time that is usually days.
func span(seconds float64) string {
	if days := seconds / daySeconds; days >= 0.995 {
		if math.Abs(days-math.Round(days)) < 0.05 || days >= 100 {
			return human.Counted(int64(math.Round(days)), "day")
		}
		return fmt.Sprintf("%.1f days", days)
	}
	return human.Seconds(seconds)
}

// trendTable divides the growth by how long it can go on. People see the notable parts,
// unless all goes on without end.
func (r *Report) trendTable() *human.Table {
	trend := r.Trend
	if trend == nil {
		return nil
	}
	var ending Gain
	for _, g := range trend.Ending {
		ending = larger(ending, g)
	}
	t := human.NewTable("part", "change", "goes on", "led by").Texts(2).Names(3).Named("trend")
	divided := false
	for i, part := range []struct {
		id, name, goesOn string
		bytes            float64
		leader           Gain
	}{
		{"lasting", "lasting", "without end", trend.Lasting.Bytes, trend.leak},
		{"ending", "keys that expire", "for another " + span(ending.Seconds), trend.endingBytes(), ending},
		{"expiring", "keys that expire", "with the traffic", trend.ExpiringBytes, trend.expiring},
		{"upgrade", "server upgrade", "no", trend.UpgradeBytes, Gain{}},
		{"other", "freed or one-time", "no", trend.OneTimeBytes - trend.ExpiringBytes - trend.UpgradeBytes, Gain{}},
	} {
		notable := math.Abs(part.bytes) > r.leastNotable()
		divided = divided || (notable && i > 0)
		put := t.PutHidden
		if notable || (i == 0 && part.bytes > 0) {
			put = t.Put
		}
		put(human.Shown(part.name).With("part", part.id), human.Value("growth_bytes", math.Round(part.bytes), r.signed),
			human.Shown(part.goesOn).With("duration_s", report.Known(part.leader.Seconds, part.leader.Seconds > 0)),
			human.Value("pattern", part.leader.Name, report.Shorten))
	}
	if !divided {
		t.Rows = nil
	}
	return t.WithoutEmpty()
}

// summary returns the growth and the forecast as one row.
func (r *Report) summary() human.Section {
	f := cmp.Or(r.Forecast, &Forecast{})
	outcome, gates := gate.Cells(r.Gates)
	s := report.Summary()
	s.Table.PutHidden(
		report.Data("duration_s", report.Known(r.Seconds, r.Seconds > 0)),
		r.changeData(r.Old.Keys, r.New.Keys, r.Old.Bytes, r.New.Bytes),
		report.If(r.byBytes, report.Data("growth_bytes", r.Growth).With("margin_bytes", r.Error)),
		report.If(r.Trend != nil, report.Data("lasting_bytes", cmp.Or(r.Trend, &Trend{}).Lasting.Bytes)),
		report.If(r.Outside != nil, report.Data("outside_keys_bytes", cmp.Or(r.Outside, &Outside{}).Growth)),
		report.If(r.Forecast != nil, report.Data("node", f.Name).With("node_used_bytes", f.UsedBytes).With("daily_growth_bytes", f.PerDay).
			With("headroom_days", f.DaysToReserve).With("full_days", f.DaysToFull).With("full_at", f.FullAt)),
		outcome, gates)
	return s
}

func (r *Report) changeData(oldKeys, newKeys, oldBytes, newBytes uint64) human.Cell {
	return report.Data("keys_before", oldKeys).With("keys_after", newKeys).
		With("memory_before_bytes", report.Known(oldBytes, r.byBytes)).With("memory_after_bytes", report.Known(newBytes, r.byBytes))
}

func (r *Report) amountData(name string, amount float64) human.Cell {
	return report.InUnit(name, amount, r.Unit)
}

func (r *Report) kindsSection(title string, kinds []Kind) human.Section {
	shown := kinds[:min(len(kinds), r.top)]
	t := human.NewTable("key pattern", "change", "±", "keys", "each", "no TTL").Names(0).Named("patterns")
	for _, k := range kinds {
		t.PutHidden(report.Data("pattern", k.Name).With("outcome", k.State), r.changeData(k.OldKeys, k.NewKeys, k.OldBytes, k.NewBytes),
			r.amountData("growth", k.Growth), r.amountData("margin", k.Error).With("without_ttl_share", k.Forever))
	}
	for i, name := range report.ShortenAll(lists.Map(shown, func(k Kind) string { return k.Name })) {
		k := &shown[i]
		margin, forever := "", ""
		if k.Error > 0 {
			margin = r.amount(k.Error)
		}
		if k.Forever != nil {
			forever = human.Percent(*k.Forever)
		}
		t.Add(name, r.signed(k.Growth), margin, k.keysText(), r.eachText(k), forever)
	}
	s := human.Section{Title: title, Table: t.WithoutEmpty()}
	if rest := kinds[len(shown):]; len(rest) > 0 {
		sum := lists.SumOf(rest, func(k Kind) float64 { return k.Growth })
		s.Notes = human.Say(fmt.Sprintf("%s: %s. --top shows more.", human.Counted(len(rest), "further pattern"), r.signed(sum)))
	}
	return s
}

func (k *Kind) keysText() string {
	switch k.State {
	case Appeared:
		return "new: " + human.Count(k.NewKeys)
	case Vanished:
		return "gone: " + human.Count(k.OldKeys)
	}
	return human.Then(human.Count(k.OldKeys), human.Count(k.NewKeys))
}

// eachText returns the mean size of the keys of a kind, before and after.
func (r *Report) eachText(k *Kind) string {
	before := human.Bytes(report.Share(k.OldBytes, k.OldKeys))
	after := human.Bytes(report.Share(k.NewBytes, k.NewKeys))
	switch {
	case !r.byBytes:
		return ""
	case k.NewKeys == 0:
		return before
	case k.OldKeys == 0 || k.BySize == 0:
		return after
	}
	return human.Then(before, after)
}

func (r *Report) nodesSection() human.Section {
	nodes := slices.Clone(r.Nodes)
	s := human.Section{Title: "By node"}
	if !r.Changed {
		s.Only = human.InCSV
	}
	if len(nodes) > report.MaxNodeRows {
		slices.SortStableFunc(nodes, func(a, b Node) int { return cmp.Compare(b.Growth, a.Growth) })
		nodes = nodes[:report.MaxNodeRows]
		s.Notes = human.Say(fmt.Sprintf("These are the %d of %d nodes that gained the most.", len(nodes), len(r.Nodes)))
	}
	t := human.NewTable("node", "change", "keys", "bytes").Names(0).Named("nodes")
	for _, n := range r.Nodes {
		t.PutHidden(report.Data("node", n.Name), r.changeData(n.OldKeys, n.NewKeys, n.OldBytes, n.NewBytes), r.amountData("growth", n.Growth))
	}
	for _, n := range nodes {
		bytes := ""
		if r.byBytes {
			bytes = human.Then(human.Bytes(n.OldBytes), human.Bytes(n.NewBytes))
		}
		t.Add(n.Name, r.signed(n.Growth), human.Then(human.Count(n.OldKeys), human.Count(n.NewKeys)), bytes)
	}
	s.Table = t.WithoutEmpty()
	return s
}

func (r *Report) keysSection() human.Section {
	shown := r.Keys[:min(len(r.Keys), (r.top+1)/2)]
	t := human.NewTable("key", "now", "before", "db").Names(0).Named("keys")
	for _, k := range r.Keys {
		t.PutHidden(report.Data("key", k.Name).With("memory_before_bytes", report.Known(k.OldBytes, !k.AtMost)).
			With("memory_before_high_bytes", k.OldBytes).With("memory_after_bytes", k.Bytes).With("database", k.DB))
	}
	needsDB := len(r.Databases) > 0
	for i, name := range report.ShortenAll(lists.Map(shown, func(k Key) string { return k.Name })) {
		before := human.Bytes(shown[i].OldBytes)
		if shown[i].AtMost {
			before = "at most " + before
		} else if shown[i].OldBytes == 0 {
			before = "new"
		}
		db := ""
		if needsDB && shown[i].DB != nil {
			db = strconv.Itoa(*shown[i].DB)
		}
		t.Add(name, human.Bytes(shown[i].Bytes), before, db)
	}
	return human.Section{Title: "Big keys that are new or grew", Table: t.WithoutEmpty()}
}

// whyNoTime says why the time between the keysets is unknown.
func (r *Report) whyNoTime() string {
	switch before, after := r.Old.Taken.IsZero(), r.New.Taken.IsZero(); {
	case before && after:
		return "the inputs do not tell when they were taken"
	case before:
		return "OLD does not tell when it was taken"
	case after:
		return "NEW does not tell when it was taken"
	case r.Old.copiedUnix+r.New.copiedUnix > 0:
		return "the copies have lost the times of their files, and the dump in NEW is not the later one"
	}
	return "NEW was not taken after OLD"
}

func (r *Report) inputsSection() human.Section {
	t := human.NewTable("", "keys", "bytes", "taken", "from").Texts(3).Names(4)
	for i, side := range []*Side{&r.Old, &r.New} {
		bytes, taken := "", ""
		if r.byBytes {
			bytes = human.Bytes(side.Bytes)
		}
		if !side.Taken.IsZero() {
			taken = side.Taken.Format("2006-01-02 15:04:05 MST")
		}
		from := report.Shorten(strings.Join(side.Inputs, " "))
		t.Add([]string{"OLD", "NEW"}[i], human.Count(side.Keys), bytes, taken, from)
	}
	return human.Section{Title: "Compared", Table: t.WithoutEmpty()}
}
