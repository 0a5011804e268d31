package keys

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"slotbench/internal/app/analyze/groups"
	"slotbench/internal/app/analyze/patterns"
	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/human"
)

// groupReport describes the keys of one group of --group-by. What the inputs lack is nil.
type groupReport struct {
	Group   string  `json:"group"`
	Share   float64 `json:"share"` // of all groups, by the measure of the key patterns
	Keys    uint64  `json:"keys"`
	Bytes   *uint64 `json:"bytes,omitempty"`
	Ops     *uint64 `json:"ops,omitempty"`
	Forever *uint64 `json:"keys_without_ttl,omitempty"`
	// ForeverShare is a share of the keys whose time to live is known.
	ForeverShare *float64 `json:"no_ttl_share,omitempty"`
	LargestKey   string   `json:"largest_key,omitempty"`
	LargestBytes *uint64  `json:"largest_bytes,omitempty"`
	// The errors say by how much the estimates of a scan may make Bytes and ForeverShare wrong.
	BytesError   float64 `json:"bytes_error,omitempty"`
	ForeverError float64 `json:"no_ttl_share_error,omitempty"`
	// Patterns holds the largest ones, with their shares of this group.
	Patterns []*patterns.Node `json:"patterns,omitempty"`
}

// shownGroupPatterns is how many patterns of each group people see, unless they give --top.
const shownGroupPatterns = 3

// addGroups lists the groups: the user's patterns in his order, and others the largest first. It must
// precede any other use of the counted patterns.
func (r *Report) addGroups(s *keyset.Summary, o *Options) {
	c := o.Groups
	r.GroupBy = c.rule.Kind
	r.groupsAssumed = r.GroupBy == groups.Node && c.rule.Nodes.Assumed
	r.groupPatterns = shownGroupPatterns
	if o.TopGiven {
		r.groupPatterns = r.kindRows
	}
	each, all := c.sums()
	listed := c.rule.Listed(each.Seen(), s)
	hasOps := s.HasOps && (s.LoggedOps == 0 || c.rule.PlacesRequests())
	load := func(sums *groups.Sums) uint64 { return r.focus.Of(sums.Keys, sums.Bytes, sums.Ops) }
	for i, counted := range c.patterns.Groups(listed) {
		sums := each.Open(listed[i])
		margins := sums.Margins(all, s)
		g := groupReport{
			Group:        c.rule.Name(listed[i]),
			Share:        report.Share(load(sums), load(all)),
			Keys:         sums.Keys,
			Bytes:        report.Known(sums.Bytes, s.HasBytes && (sums.Sized > 0 || sums.Keys == 0)),
			Ops:          report.Known(sums.Ops, hasOps),
			Forever:      report.Known(sums.Forever, sums.Dated > 0),
			ForeverShare: report.Known(report.Share(sums.Forever, sums.Dated), sums.Dated > 0),
			LargestKey:   sums.LargestName(),
			LargestBytes: report.Known(sums.LargestBytes, sums.Sized > 0),
			BytesError:   margins.Bytes,
			ForeverError: report.Share(margins.Forever, sums.Dated),
			Patterns:     patterns.Largest(counted, r.focus, load(sums), r.kindRows),
		}
		r.Groups = append(r.Groups, g)
	}
	if r.GroupBy != groups.Pattern {
		slices.SortStableFunc(r.Groups, func(a, b groupReport) int { return cmp.Compare(b.Share, a.Share) })
	}
}

// patternsOfDatabase returns the patterns that the groups have for a database, if they are ranked as its own would be.
func (r *Report) patternsOfDatabase(db int) []*patterns.Node {
	g := lists.Find(r.Groups, func(g *groupReport) bool { return g.Group == fmt.Sprint(db) })
	if g == nil || r.GroupBy != groups.Database || r.focus != r.databasesBy() {
		return nil
	}
	return g.Patterns
}

// groupSections returns the table of the groups and that of their patterns, or nothing without groups.
func (r *Report) groupSections() []human.Section {
	if len(r.Groups) == 0 {
		return nil
	}
	title := "By " + r.groupHead()
	if r.groupsAssumed {
		title = "By assumed node"
	}
	t := human.NewTable(r.groupHead(), "of "+r.focus.String(), "keys", "total", "±", "ops", "no TTL", "largest", "largest key").
		Names(0, 8).Shortening(8).Named("groups")
	for i := range r.Groups {
		t.Put(r.groupCells(&r.Groups[i])...)
	}
	totals := human.Section{Role: human.Answer, Title: title + r.ofSelection(), Table: t.WithoutEmpty()}
	isEmpty := func(g groupReport) bool { return g.Keys == 0 && g.Share == 0 }
	if r.GroupBy == groups.Pattern && slices.ContainsFunc(r.Groups[1:], isEmpty) {
		totals.Notes = human.Say("A key counts only for the first pattern that it matches.")
	}
	return []human.Section{totals, r.groupPatternsSection()}
}

// groupHead returns the word for a group. The user's patterns stand next to those that were found.
func (r *Report) groupHead() string {
	if r.GroupBy == groups.Pattern {
		return "group"
	}
	return string(r.GroupBy)
}

func (r *Report) groupCells(g *groupReport) []human.Cell {
	bytesError := ""
	if g.BytesError > 0 {
		bytesError = human.Bytes(g.BytesError)
	}
	forever := shownIfKnown(g.ForeverShare, human.Percent)
	if g.ForeverError > 0 {
		forever.Text = patterns.ShareWithError(*g.ForeverShare, g.ForeverError)
	}
	return []human.Cell{
		human.Value("group", g.Group, report.Shorten),
		human.Value("load_share", g.Share, human.Percent).With("metric", r.focus.String()),
		human.Value("keys", g.Keys, human.Count),
		shownIfKnown(g.Bytes, human.Bytes).With("memory_bytes", g.Bytes),
		human.Shown(bytesError).With("margin_bytes", report.Known(math.Ceil(g.BytesError), g.Bytes != nil)),
		shownIfKnown(g.Ops, human.Count).With("requests", g.Ops),
		forever.With("keys_without_ttl", g.Forever).With("no_ttl_share", g.ForeverShare).
			With("no_ttl_margin_share", report.Known(g.ForeverError, g.Forever != nil)),
		shownIfKnown(g.LargestBytes, human.Bytes).With("largest_bytes", g.LargestBytes),
		human.Value("largest", g.LargestKey, report.Shorten),
	}
}

// shownIfKnown returns a cell for people, which is empty for nil.
func shownIfKnown[T any](value *T, format func(T) string) human.Cell {
	if value == nil {
		return human.Shown("")
	}
	return human.Shown(format(*value))
}

// groupPatternsSection returns the largest patterns of each group.
func (r *Report) groupPatternsSection() human.Section {
	t := human.NewTable(r.groupHead(), "key pattern", "of its "+r.focus.String(), "keys", "total", "±", "no TTL").
		Names(0, 1).Shortening(1).Named("group-patterns")
	for i := range r.Groups {
		g := &r.Groups[i]
		putGroupPatterns(t, g)
		shown := g.Patterns[:min(len(g.Patterns), r.groupPatterns)]
		group := report.Shorten(g.Group)
		for at, name := range report.ShortenAll(lists.Map(shown, func(n *patterns.Node) string { return n.Name })) {
			n := shown[at]
			t.Add(group, name, n.ShareText(), n.KeysText(), shownIfKnown(report.Known(n.Bytes, g.Bytes != nil), human.Bytes).Text, n.ErrorText(), n.Never())
			group = ""
		}
	}
	s := human.Section{Role: human.Answer, Title: "Largest key patterns of each", Table: t.WithoutEmpty()}
	if len(t.Rows) == 0 {
		s.Only = human.InCSV
	}
	return s
}

// putGroupPatterns adds the rows of CSV, which add up to the group.
func putGroupPatterns(t *human.Table, g *groupReport) {
	put := func(pattern string, keys, bytes, ops uint64, margin *float64) {
		t.PutHidden(report.Data("group", g.Group).With("pattern", pattern).With("keys", keys).
			With("memory_bytes", report.Known(bytes, g.Bytes != nil)).With("requests", report.Known(ops, g.Ops != nil)).With("margin_share", margin))
	}
	keys := g.Keys
	bytes := *cmp.Or(g.Bytes, new(uint64))
	ops := *cmp.Or(g.Ops, new(uint64))
	for _, n := range g.Patterns {
		put(n.Name, n.Keys, n.Bytes, n.Ops, new(n.RelativeError()))
		keys -= min(keys, n.Keys)
		bytes -= min(bytes, n.Bytes)
		ops -= min(ops, n.Ops)
	}
	if keys > 0 || ops > 0 {
		put(report.Others, keys, bytes, ops, nil)
	}
}

// keepOffTerminal hides sections on a terminal, where they would scroll the groups away.
func keepOffTerminal(sections []human.Section) {
	for i := range sections {
		s := &sections[i]
		s.Only = cmp.Or(cmp.Or(s.Only, human.OffTerminal)&^human.OnTerminal, human.InCSV)
	}
}
