package report

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/compare"
	"slotbench/results/tables"
)

// head names a system in tables, sentences and charts: "Redis 7.0.15 (3 nodes, appendonly yes)".
// It holds what the run saw and what the user typed, and never a guess from the servers' settings.
type head struct {
	product string
	facts   []string
}

func (h head) String() string {
	if len(h.facts) == 0 {
		return h.product
	}
	return h.product + " (" + strings.Join(h.facts, ", ") + ")"
}

// The flags that a head leaves out.
var (
	// shownFlags have their values in the record, or in a row of the table.
	shownFlags = []string{"target", "nodes", "replicas", "cores", "total-memory", "server-arg", "user", "password-file"}
	// reserveFlags appear only if two heads would be the same.
	reserveFlags = []string{"binary", "strategy"}
	// outputFlags change no result.
	outputFlags = []string{"out", "format", "files", "details", "quiet", "gate", "name", "label", "allow-data"}
)

// headOf returns the head of a run, with some of the flags that the user has typed for it.
func headOf(rec *results.Record, flags []string) head {
	h := head{product: productText(rec)}
	if rec.NodesAtStart() > 0 {
		h.facts = append(h.facts, tables.Shape(rec))
	}
	if n := rec.Target.Replicas; n > 0 {
		h.facts = append(h.facts, human.Counted(n, "replica"))
	}
	if limit := tables.MemoryLimit(rec); limit != "" {
		h.facts = append(h.facts, limit)
	}
	if address, isURL := strings.CutPrefix(rec.Config.Target, "redis://"); (isURL || strings.Contains(address, "://")) && rec.Target.Product != "" {
		h.facts = append(h.facts, address)
	}
	h.facts = slices.Concat(h.facts, rec.Config.ServerArgs, slices.DeleteFunc(slices.Clone(flags), func(flag string) bool {
		return isAnyOf(flag, shownFlags) || isAnyOf(flag, reserveFlags)
	}))
	h.facts = lists.Map(h.facts, tables.WithoutSecret)
	return h
}

func productText(rec *results.Record) string {
	t := rec.Target
	if t.Product == referenceProduct {
		return "reference"
	}
	t.Settings = nil // the shape has the threads
	return cmp.Or(TargetName(t), rec.Config.Target)
}

// flagsIn returns the flags among the words of a command line, each with its value.
func flagsIn(words []string) (flags []string) {
	takesValue := false
	for _, word := range words {
		switch {
		case isFlag.MatchString(word):
			name, value, joined := strings.Cut(word, "=")
			flags = append(flags, strings.TrimSpace(name+" "+value))
			takesValue = !joined
		case takesValue && !isSystem.MatchString(word):
			flags[len(flags)-1] += " " + word
		}
	}
	return flags
}

var (
	isFlag   = regexp.MustCompile(`^--?[a-zA-Z]`)
	isSystem = regexp.MustCompile(`^(reference$|local:)|://`)
)

func isAnyOf(flag string, names []string) bool {
	name, _, _ := strings.Cut(strings.TrimLeft(flag, "-"), " ")
	return slices.Contains(names, name)
}

// sideHeads returns the heads of the sides of a comparison. A name that the user chose is the whole head.
func sideHeads(sides []compare.Summary) []head {
	heads := make([]head, len(sides))
	reserves := make([][]string, len(sides))
	for i := range sides {
		side := &sides[i]
		if heads[i].product = side.Name; !isAutomaticName(side) {
			continue
		}
		rec := side.Records()[0]
		typed := flagsIn(strings.Fields(numbered.ReplaceAllString(side.Name, "")))
		heads[i] = headOf(rec, typed)
		reserves[i] = slices.DeleteFunc(typed, func(flag string) bool { return !isAnyOf(flag, reserveFlags) })
	}
	return distinct(heads, func(i int) string { return strings.Join(reserves[i], " ") })
}

// numbered matches what tells two sides of one name apart.
var numbered = regexp.MustCompile(` \(\d+\)$`)

// isAutomaticName reports whether a side is named after its target, flags or product, and not by the user.
func isAutomaticName(side *compare.Summary) bool {
	return len(side.Records()) > 0 && (side.Name == productOf(side) || isFlag.MatchString(side.Name) || strings.HasPrefix(side.Name+" ", side.Target+" "))
}

// runHeads returns the heads of separate runs, each with the flags that not all commands have.
// Their paths may be missing.
func runHeads(records []*results.Record, paths ...string) []head {
	typed := lists.Map(records, func(rec *results.Record) []string { return flagsIn(rec.Command) })
	heads := make([]head, len(records))
	reserves := make([][]string, len(records))
	for i, rec := range records {
		own := slices.DeleteFunc(slices.Clone(typed[i]), func(flag string) bool {
			isShared := !slices.ContainsFunc(typed, func(other []string) bool { return !slices.Contains(other, flag) })
			return isShared || isAnyOf(flag, outputFlags)
		})
		own = append(own, flagsIn(rec.Config.SystemFlags)...)
		heads[i] = headOf(rec, own)
		reserves[i] = slices.DeleteFunc(own, func(flag string) bool { return !isAnyOf(flag, reserveFlags) })
	}
	return distinct(heads,
		func(i int) string { return tables.Labels(records[i].Labels) },
		func(i int) string { return strings.Join(reserves[i], " ") },
		func(i int) string { return folderName(slices.Concat(paths, make([]string, len(records)))[i]) })
}

// datedFolder matches the names that loadgen gives to the folders of runs.
var datedFolder = regexp.MustCompile(`^\d{8}-\d{6}`)

// folderName returns the name that the user gave to the folder of a run, or "".
func folderName(path string) string {
	if name := filepath.Base(strings.TrimSuffix(path, results.RunFile)); name != "." && !datedFolder.MatchString(name) {
		return human.Clean(name)
	}
	return ""
}

// distinct adds to equal heads the further facts in which they differ, and in the end a number.
func distinct(heads []head, further ...func(i int) string) []head {
	for _, fact := range append(further, func(i int) string { return fmt.Sprint("#", i+1) }) {
		byName := map[string][]int{}
		for i, h := range heads {
			byName[h.String()] = append(byName[h.String()], i)
		}
		for namesakes := range maps.Values(byName) {
			differ := slices.ContainsFunc(namesakes, func(i int) bool { return fact(i) != fact(namesakes[0]) })
			for _, i := range namesakes {
				if differ && fact(i) != "" {
					heads[i].facts = append(heads[i].facts, fact(i))
				}
			}
		}
	}
	return heads
}

// byHeads returns a comparison for people, in which every side has the name of its head. The
// formats for programs keep the names that the user typed.
func byHeads(c *compare.Comparison) *compare.Comparison {
	named := *c
	named.Sides = slices.Clone(c.Sides)
	names := map[string]string{}
	for i, h := range sideHeads(c.Sides) {
		names[c.Sides[i].Name] = h.String()
		named.Sides[i].Name = h.String()
	}
	for _, u := range c.Unmeasured { // so that no other name is replaced within it
		names[u.Name] = u.Name
	}
	longestFirst := slices.SortedFunc(maps.Keys(names), func(a, b string) int { return len(b) - len(a) })
	word := regexp.MustCompile(`(^|[\s"(])(` + strings.Join(lists.Map(longestFirst, regexp.QuoteMeta), "|") + `)($|[\s",:;)])`)
	rename := func(text string) string {
		return word.ReplaceAllStringFunc(text, func(found string) string {
			parts := word.FindStringSubmatch(found)
			return parts[1] + names[parts[2]] + parts[3]
		})
	}
	pairs := func(all []compare.Pair) []compare.Pair {
		return lists.Map(all, func(p compare.Pair) compare.Pair {
			p.Base, p.Other, p.Claim = names[p.Base], names[p.Other], rename(p.Claim)
			p.Changes = lists.Map(p.Changes, func(change compare.Change) compare.Change {
				change.Note = rename(change.Note)
				return change
			})
			return p
		})
	}
	named.Against, named.Among = pairs(c.Against), pairs(c.Among)
	named.Notices = lists.Map(comparisonNotices(c), func(n notice.Notice) notice.Notice {
		n.Text = rename(n.Text)
		return n
	})
	named.Warnings = nil
	named.Gates = lists.Map(c.Gates, func(g compare.GateResult) compare.GateResult {
		g.Side, g.Why = rename(g.Side), rename(g.Why)
		return g
	})
	return &named
}
