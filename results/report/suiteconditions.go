package report

import (
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/compare"
	"slotbench/results/sent"
	"slotbench/results/tables"
)

// conditions returns the lines above the table: what all tests share, and what the systems are.
func (s *suite) conditions() []human.Line {
	all := s.joined()
	all.comparison = &compare.Comparison{Sides: lists.Map(all.columns, func(c *column) compare.Summary { return *c.side })}
	first := *all.columns[0]
	first.head.Shared = lists.Where(first.head.Facts, func(fact string) bool {
		return !slices.ContainsFunc(all.columns, func(c *column) bool { return !slices.Contains(c.head.Facts, fact) })
	})
	all.columns[0] = &first
	lines := all.conditions(whole)
	lines[0].Text = strings.Replace(lines[0].Text, "Load: "+human.None, "Load: differs by test", 1)
	if all.shared(sent.Values) == "" { // tests such as PING have no values
		withValues := lists.Where(all.firstRuns(), func(rec *results.Record) bool { return sent.Values(rec) != "" })
		lines[0].Text = clauses(lines[0].Text, sent.Shared([]trait{sent.Values}, withValues...))
	}
	var named []string
	for i, system := range s.systems {
		texts := lists.Map(s.complete(), func(t suiteTest) string { return systemText(t.columns[i]) })
		if text := tables.Distinct(texts); text != "" {
			named = append(named, system.title+" is "+strings.ReplaceAll(text, softBreak, " "))
		}
	}
	if len(named) > 0 {
		lines = append(lines, human.Say("Systems: "+clauses(named...))...)
	}
	return lines
}

// complete returns the tests that all systems have.
func (s *suite) complete() []suiteTest {
	return lists.Where(s.tests, func(t suiteTest) bool { return len(t.Unmeasured) == 0 })
}

// loadsSection has what all systems were sent in each test.
func (s *suite) loadsSection() human.Section {
	t := human.NewTable("test", "load").Texts(1)
	for _, test := range s.measured() {
		t.Add(test.Test, test.headline.shared(sent.Traits(sent.Load)...))
	}
	return human.Section{Title: "What was sent", Table: t}
}

// comparedSection has the properties in which the systems differ in any test.
func (s *suite) comparedSection() human.Section {
	tests := s.complete()
	if len(tests) == 0 {
		return human.Section{}
	}
	var merged compare.Comparison
	for i, system := range s.systems {
		side := compare.Summary{Name: system.title, Verdicts: map[string]int{}}
		side.Product = tables.Distinct(lists.Map(tests, func(t suiteTest) string { return t.Sides[i].Product }))
		for _, t := range tests {
			for verdict, runs := range t.Sides[i].Verdicts {
				side.Verdicts[verdict] += runs
			}
		}
		merged.Sides = append(merged.Sides, side)
	}
	differences := slices.Concat(lists.Map(tests, func(t suiteTest) []compare.Difference { return t.Differences })...)
	for _, same := range lists.GroupBy(differences, func(d compare.Difference) string { return d.What }) {
		d := compare.Difference{What: same[0].What}
		for i := range s.systems {
			d.Values = append(d.Values, tables.Distinct(lists.Map(same, func(d compare.Difference) string { return d.Values[i] })))
		}
		merged.Differences = append(merged.Differences, d)
	}
	first, rest := comparedTables(&merged)
	return human.Section{
		Title: "What was compared", Table: first, Notes: otherDifferences(rest),
		Details: []human.Section{{Title: "The other differences", Table: rest}},
	}
}
