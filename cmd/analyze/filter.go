package main

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"slotbench/internal/app"
	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/size"
	"slotbench/internal/base/typed"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/glob"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
)

// filterFlags holds the flags that select which input keys are read.
type filterFlags struct {
	match, exclude, ttl, idle, minBytes, minElements, slots, kinds, nodes []string

	dbs []int // nil after validate: all

	filter keyset.Filter
}

// filterNames holds the names of the flags, in the order in which messages list
// them.
var filterNames = []string{"match", "type", "ttl", "min-bytes", "min-elements", "slot", "node", "idle", "exclude"}

const filterHelp = `
Filters: --match 'user:*' (as in KEYS), --exclude 'tmp:*', --type hash,list,
--ttl none, '<1h' or '>30d', --idle '>30d', --min-bytes 1MB,
--min-elements 5000, --slot 0-99,200, --db 0, and --node with the number,
address or id of a node of --topology. A key must meet all that are given.
Repeated limits narrow a range, as in --ttl '>2d' --ttl '<5d'; repeated
patterns, types, slots, databases and nodes add up.`

// everyDB is the value of --db for all databases.
const everyDB = -1

// addPatterns adds the flags that need only the names of keys.
func (p *filterFlags) addPatterns(f *pflag.FlagSet) {
	f.StringArrayVar(&p.match, "match", nil, "only keys that match this `pattern`, as in KEYS, or one of several")
	f.StringArrayVar(&p.exclude, "exclude", nil, "leave out the keys that match this `pattern`; may be repeated")
}

func (p *filterFlags) add(f *pflag.FlagSet) {
	p.addPatterns(f)
	f.IntSliceVar(&p.dbs, "db", nil, "read only the databases with these `numbers`, of running servers, RDB and append-only files, and tables that name them (-1: all)")
	f.StringSliceVar(&p.kinds, "type", nil, "only keys of these types: string, hash, list, set, zset, stream")
	cli.SetChoices(f, "type", "string", "hash", "list", "set", "zset", "stream")
	f.StringArrayVar(&p.ttl, "ttl", nil, "only keys with this `time` to live, such as '<1h' or '>30d'; none: those that never expire")
	f.StringArrayVar(&p.idle, "idle", nil, "only keys with this `time` since their last use, such as '>30d' or '<1h'")
	f.StringArrayVar(&p.minBytes, "min-bytes", nil, "only keys of at least this `size`, such as 1000, 10KB or 1MiB")
	f.StringArrayVar(&p.minElements, "min-elements", nil, "only keys with at least this `number` of elements; a string has one")
	f.StringArrayVar(&p.slots, "slot", nil, "only keys in these `slots`, such as 0-99,200")
	f.StringSliceVar(&p.nodes, "node", nil, "only keys of these nodes of --topology, by number, address or id")
}

// values returns the values of each flag in filterNames.
func (p *filterFlags) values() [][]string {
	joined := func(list []string) []string { return []string{strings.Join(list, ",")} }
	return lists.Map([][]string{p.match, joined(p.kinds), p.ttl, p.minBytes, p.minElements, p.slots, joined(p.nodes), p.idle, p.exclude}, distinctValues)
}

// distinctValues sorts the values of a flag, and removes empty and repeated ones.
func distinctValues(values []string) []string {
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(values))), func(v string) bool { return v == "" })
}

// given returns the names of the flags that are set, other than --db.
func (p *filterFlags) given() (names []string) {
	for i, values := range p.values() {
		if len(values) > 0 {
			names = append(names, "--"+filterNames[i])
		}
	}
	return names
}

// givenWithDB returns the names of all flags that are set.
func (p *filterFlags) givenWithDB() []string {
	if p.dbs == nil {
		return p.given()
	}
	return append(p.given(), "--db")
}

// text returns the flags that are set, in command-line syntax and a fixed order.
func (p *filterFlags) text() string {
	var words []string
	for i, values := range p.values() {
		for _, value := range values {
			words = append(words, "--"+filterNames[i], shell.Word(value))
		}
	}
	for _, db := range p.dbs {
		words = append(words, "--db", strconv.Itoa(db))
	}
	return strings.Join(words, " ")
}

// validate checks the flags, and sets the filter.
func (p *filterFlags) validate(f *faults) {
	p.filter = keyset.Filter{
		Names: glob.Selection{Match: distinctValues(p.match), Exclude: distinctValues(p.exclude)},
		TTL:   commonLifetimes(f, "--ttl", p.ttl),
		Idle:  commonLifetimes(f, "--idle", p.idle),
	}
	if err := p.filter.Names.Validate(); err != nil {
		f.addf("%w", err)
	}
	for _, name := range p.kinds {
		kind := rdb.ParseKind(strings.ToLower(name))
		if kind == rdb.None {
			f.addf("--type %q: want string, hash, list, set, zset, stream or a module's type", name)
		}
		if !slices.Contains(p.filter.Kinds, kind) {
			p.filter.Kinds = append(p.filter.Kinds, kind)
		}
	}
	for _, text := range distinctValues(p.minBytes) {
		bytes, err := parseSize(text)
		if err != nil {
			f.addf("--min-bytes %q: %w", text, err)
		}
		p.filter.MinBytes = max(p.filter.MinBytes, bytes)
	}
	for _, text := range distinctValues(p.minElements) {
		elements, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			f.addf("--min-elements %q: want a whole number, such as 5000", text)
		}
		p.filter.MinElements = max(p.filter.MinElements, elements)
	}
	for _, text := range distinctValues(p.slots) {
		ranges, err := slot.ParseRanges(text, slot.DefaultCount)
		if err != nil {
			f.addf("--slot: %w", err)
		}
		p.filter.Slots = cmp.Or(p.filter.Slots, new([slot.DefaultCount]bool))
		for s := range slot.In(ranges) {
			p.filter.Slots[s] = true
		}
	}
	p.dbs = slices.Compact(slices.Sorted(slices.Values(p.dbs)))
	for _, db := range p.dbs {
		if db < everyDB || db > keyset.MaxDB {
			f.addf("--db %d: want the number of a database, or %d for all", db, everyDB)
		}
	}
	if slices.Contains(p.dbs, everyDB) {
		p.dbs = nil
	}
}

// commonLifetimes returns the times that meet all limits of --ttl or --idle, or nil
// without limits.
func commonLifetimes(f *faults, flag string, limits []string) (common *keyset.Lifetimes) {
	for _, text := range distinctValues(limits) {
		l, err := parseLifetimes(text)
		switch {
		case flag == "--idle" && (err != nil || l.Never):
			f.addf("--idle %q: want a limit such as '>30d' or '<1h' (s, m, h, d, w)", text)
		case err != nil:
			f.addf("%s %q: %w", flag, text, err)
		case common == nil:
			common = l
		default:
			common.Over = max(common.Over, l.Over)
			common.Under = min(common.Under, l.Under)
			if common.Never != l.Never || common.Over >= common.Under {
				f.addf("%s %s: no key can meet all of these; give a range such as '>2d' and '<5d', or run once for each",
					flag, human.Enumerate(lists.Map(limits, shell.Word), "and"))
				return nil
			}
		}
	}
	return common
}

// forTopology returns the filter, restricted to the selected nodes of a topology. It
// returns nil if no flag is set.
func (p *filterFlags) forTopology(t *slot.Topology) (*keyset.Filter, error) {
	if len(p.given()) == 0 {
		return nil, nil
	}
	filter := p.filter
	if len(p.nodes) == 0 {
		return &filter, nil
	}
	if t == nil {
		return nil, app.Usagef("--node needs the owners of the slots: add --topology with a file or the URL of a server")
	}
	named := plan.Options{Current: t} // only used to call findNode
	picked := map[int]bool{}
	for _, name := range p.nodes {
		node, err := named.FindNode(name, len(t.Nodes))
		if err != nil {
			return nil, app.Usagef("--node %s: %w", name, err)
		}
		picked[node] = true
	}
	filter.Slots = new([slot.DefaultCount]bool)
	for s := range filter.Slots {
		filter.Slots[s] = picked[t.Owner(slot.Slot(s))] && (p.filter.Slots == nil || p.filter.Slots[s])
	}
	return &filter, nil
}

// parseLifetimes parses a value of --ttl: none, <1h or >30d.
func parseLifetimes(text string) (*keyset.Lifetimes, error) {
	want := errors.New("want none, or a limit such as '<1h' or '>30d' (s, m, h, d, w)")
	text = strings.TrimSpace(text)
	if text == "none" {
		return &keyset.Lifetimes{Never: true}, nil
	}
	if len(text) < 2 || text[0] != '<' && text[0] != '>' {
		return nil, want
	}
	limit, ok := typed.Duration(text[1:])
	switch {
	case !ok:
		return nil, want
	case text[0] == '<':
		return &keyset.Lifetimes{Over: -1, Under: limit}, nil
	}
	return &keyset.Lifetimes{Over: limit, Under: math.MaxInt64}, nil
}

// parseSize parses the size of a key.
func parseSize(text string) (uint64, error) {
	n, err := size.Whole(text)
	if err != nil || uint64(n) > keyset.MaxAmount {
		return 0, size.ErrForm
	}
	return uint64(n), nil
}

// filterFlagsIn returns the flags in a result of filterFlags.text, without their values.
func filterFlagsIn(text string) (flags []string) {
	for _, name := range slices.Concat(filterNames, []string{"db"}) {
		if strings.Contains(text, "--"+name+" ") {
			flags = append(flags, "--"+name)
		}
	}
	return flags
}
