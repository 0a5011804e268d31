package main

import (
	"cmp"
	"container/heap"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
)

const topExamples = `  # the 20 largest keys of a dump; its 100 longest hashes
  analyze top dump.rdb
  analyze top dump.rdb --by elements --type hash --top 100

  # the largest keys of a running cluster; --sample 1 measures every key
  analyze top redis://127.0.0.1:7000

  # the most requested keys
  timeout 60 redis-cli monitor | analyze top - --by ops

  # carts that expire last, for a script
  analyze top dump-*.rdb --match 'cart:*' --by ttl --format json`

const topLong = `top lists the largest, longest or most requested keys. INPUT is as for analyze
keys, except slot statistics.

  --by bytes     memory that a key takes
  --by elements  fields, members or entries; a string has one
  --by ops       operations in a MONITOR log, a cache trace, or CSV with ops
  --by ttl       time to live, the longest first; keys that never expire are
                 left out

For dumps, append-only files and CSV, the ranking covers every key. It is as
exact as the sizes; for dumps, these come from a model of the server's memory.
Keys of other logs are counted in bounded memory: if there are too many,
operations are lower bounds, and the report gives the error.

On a running server, analyze asks for the length of every key, and measures the
largest and longest, and one in --sample of the others. --exact measures all.

A key that occurs in several inputs is ranked once, with its highest value.
` + filterHelp + `

Exit status: as for analyze keys.`

// topMeasure is a measure by which keys can be ranked.
type topMeasure struct {
	name   string
	has    func(*keyset.Key) bool
	weight func(*keyset.Key) uint64
	want   string // the inputs that contain this measure
}

var topMeasures = []topMeasure{
	{"bytes", func(k *keyset.Key) bool { return k.HasBytes }, func(k *keyset.Key) uint64 { return k.Bytes }, "a dump, a running server, or CSV with a column bytes"},
	{"ops", func(k *keyset.Key) bool { return k.HasOps }, func(k *keyset.Key) uint64 { return k.Ops }, "a MONITOR log, or CSV with a column ops"},
	{"elements", func(k *keyset.Key) bool { return k.HasKind && k.Elements > 0 }, func(k *keyset.Key) uint64 { return k.Elements }, "a dump, a running server, or CSV with columns type and num_elements"},
	{"ttl", func(k *keyset.Key) bool { return k.HasTTL && k.TTL != keyset.NoTTL }, func(k *keyset.Key) uint64 { return uint64(k.LeftMillis) }, "keys that expire, in a dump, a running server, or CSV with a column ttl"},
}

type topOptions struct {
	reading    readingOptions
	by, format string
	top        int
	measure    *topMeasure
}

func newTop(p *program) *cobra.Command {
	o := &topOptions{}
	cmd := o.reading.readingCommand(&cobra.Command{
		Use: "top INPUT...", Short: "List the largest, longest and hottest keys",
		Long: topLong, Example: topExamples, Args: requireInput,
	}, o.validate, func(ctx context.Context, inputs []string) error { return p.top(ctx, o, inputs) })
	flags := cmd.Flags()
	flags.StringVar(&o.by, "by", "bytes", "rank keys by bytes, ops, elements or ttl")
	flags.IntVar(&o.top, "top", 20, "number of keys to list")
	addFormat(flags, &o.format)
	return cmd
}

func (o *topOptions) validate(f *faults) {
	at := slices.IndexFunc(topMeasures, func(m topMeasure) bool { return m.name == o.by })
	if at < 0 {
		f.addf("--by %q: want bytes, ops, elements or ttl", o.by)
	} else {
		o.measure = &topMeasures[at]
	}
	f.checkRange("--top", o.top, 1, maxTop)
	checkFormat(f, o.format)
}

// rankers ranks keys in parallel, with a ranking for each reading goroutine and
// for each part.
type rankers struct {
	list []*ranking
	by   *topMeasure
	top  int
}

func (r *rankers) visit() func(*keyset.Key) {
	own := newRanking(r.top)
	r.list = append(r.list, own)
	return func(k *keyset.Key) {
		switch {
		case k.Estimated:
			own.estimated++
		case k.Logged: // the summary already counts logged operations
		case r.by.has(k):
			own.add(k, r.by.weight(k))
		}
	}
}

// joined merges all rankings into one, and adds the keys found in logs.
func (r *rankers) joined(logged *keyset.Logged) *ranking {
	all := newRanking(r.top)
	for _, one := range r.list {
		all.join(one)
	}
	if r.by.name == "ops" {
		for i, k := range logged.Top(r.top) {
			if k.Unnamed {
				name := rankedName{-1 - i, unnamedLabel(k.ID)} // the number makes the names unique
				all.insert(rankedKey{name, k.Ops, slot.DefaultCount.FromCRC(k.ID.CRC()), false, keyset.Key{Ops: k.Ops, HasOps: true}})
				continue
			}
			all.add(&keyset.Key{Text: []byte(k.Text), Logged: true, Ops: k.Ops, HasOps: true}, k.Ops)
		}
	}
	return all
}

func (p *program) top(ctx context.Context, o *topOptions, inputs []string) error {
	topology, err := o.reading.owners(ctx, inputs)
	if err != nil {
		return err
	}
	o.reading.ranked, o.reading.byLength = o.top, true
	r := &rankers{by: o.measure, top: o.top}
	s, err := p.readWith(ctx, &o.reading, inputs, r.visit, r.visitPart)
	if s == nil {
		return err
	}
	all := r.joined(&s.Logged)
	if len(all.list) == 0 && s.Keys+s.LoggedOps > 0 {
		return errors.Join(err, fmt.Errorf("--by %s: the inputs lack this measure; want %s", o.by, o.measure.want))
	}
	report := newTopReport(o, s, all, topology)
	if all.estimated > 0 && slices.ContainsFunc(inputs, keyset.IsLive) {
		report.LengthsAsked = o.reading.filters.kinds
		if len(report.LengthsAsked) == 0 {
			report.LengthsAsked = []string{"hash", "list", "set", "zset", "stream", "string"}
		}
	}
	if o.by == "ops" {
		report.OpsError, report.LongKeys = s.Logged.Error(), s.Logged.LongOps
	}
	return errors.Join(err, p.print(o.format, report))
}

// maxRankedBytes is the length at which a ranking truncates key names.
const maxRankedBytes = 4 << 10

// ranking keeps the keys with the largest weights. Its memory use does not grow
// with the number of keys it sees. Keys of equal weight are ordered by their
// names. A key that occurs twice, for example in the dumps of a primary and its
// replica, is ranked once.
type ranking struct {
	most int
	list []rankedKey // a heap; its root is the lowest-ranked key
	held map[rankedName]bool

	estimated uint64 // the number of keys that were left out because they were not measured
}

// rankedName identifies a key.
type rankedName struct {
	db   int
	text string
}

// rankedKey is a key with everything the inputs say about it. Its name is in
// rankedName.text; Key.Text is nil.
type rankedKey struct {
	rankedName
	weight uint64
	slot   slot.Slot
	cut    bool // text holds only the beginning of a long name
	keyset.Key
}

func newRanking(most int) *ranking { return &ranking{most: most, held: map[rankedName]bool{}} }

// compareRank compares two keys by their order in the ranking.
func (k *rankedKey) compareRank(o *rankedKey) int {
	return cmp.Or(cmp.Compare(o.weight, k.weight), strings.Compare(k.text, o.text), cmp.Compare(k.db, o.db))
}

// compareDetails compares two keys of the same name, to decide which of them the
// ranking keeps. The result must not depend on which one was read first, since
// inputs are read in parallel.
func (k *rankedKey) compareDetails(o *rankedKey) int {
	return cmp.Or(cmp.Compare(k.weight, o.weight), cmp.Compare(k.Elements, o.Elements), cmp.Compare(k.Bytes, o.Bytes),
		cmp.Compare(k.Ops, o.Ops), cmp.Compare(k.LeftMillis, o.LeftMillis), cmp.Compare(k.Kind, o.Kind))
}

// Len, Less, Swap, Push and Pop implement heap.Interface.
func (r *ranking) Len() int           { return len(r.list) }
func (r *ranking) Less(i, j int) bool { return r.list[i].compareRank(&r.list[j]) > 0 }
func (r *ranking) Swap(i, j int)      { r.list[i], r.list[j] = r.list[j], r.list[i] }
func (r *ranking) Push(k any)         { r.list = append(r.list, k.(rankedKey)) }
func (r *ranking) Pop() any           { panic("ranking: unexpected call to Pop") }

// add adds a key, if its weight is large enough.
func (r *ranking) add(k *keyset.Key, weight uint64) {
	if len(r.list) == r.most && (weight < r.list[0].weight || weight == r.list[0].weight && string(k.Text) > r.list[0].text) {
		return
	}
	text := k.Text[:min(len(k.Text), maxRankedBytes)]
	ranked := rankedKey{rankedName{k.DB, string(text)}, weight, slot.Of(k.Text), len(text) < len(k.Text), *k}
	ranked.Text = nil
	r.insert(ranked)
}

func (r *ranking) insert(k rankedKey) {
	switch {
	case r.held[k.rankedName]:
		at := slices.IndexFunc(r.list, func(o rankedKey) bool { return o.rankedName == k.rankedName })
		if k.compareDetails(&r.list[at]) >= 0 {
			r.list[at] = k
			heap.Fix(r, at)
		}
		return
	case len(r.list) < r.most:
		heap.Push(r, k)
	case k.compareRank(&r.list[0]) < 0:
		delete(r.held, r.list[0].rankedName)
		r.list[0] = k
		heap.Fix(r, 0)
	default:
		return
	}
	r.held[k.rankedName] = true
}

// join adds the keys of another ranking.
func (r *ranking) join(o *ranking) {
	r.estimated += o.estimated
	for _, k := range o.list {
		r.insert(k)
	}
}

// sorted returns the keys, the heaviest first.
func (r *ranking) sorted() []rankedKey {
	return slices.SortedFunc(slices.Values(r.list), func(a, b rankedKey) int { return a.compareRank(&b) })
}
