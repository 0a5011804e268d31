package top

import (
	"fmt"
	"slices"
	"strconv"

	"slotbench/internal/app/analyze/dump"
	"slotbench/internal/app/analyze/groups"
	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/footprint"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/text/gate"
	"slotbench/internal/text/human"
)

// Report is the report of analyze top.
type Report struct {
	report.Header
	Inputs   []string `json:"inputs"`
	Partial  bool     `json:"partial"`
	RankedBy string   `json:"ranked_by"`
	Keys     uint64   `json:"keys"` // the number of compared keys
	// Measured counts the keys whose size was measured on running servers.
	// Exact reports whether the ranking is certain to be complete.
	Measured uint64 `json:"measured_keys,omitempty"`
	Exact    bool   `json:"exact"`
	// LengthsAsked lists the types for which running servers were asked for every
	// key's length.
	LengthsAsked []string `json:"lengths_asked,omitempty"`
	UnsureKeys   uint64   `json:"unsure_keys,omitempty"` // keys of an append-only file that may no longer exist
	OpsError     uint64   `json:"ops_error,omitempty"`   // the most by which an operation count can be too low
	LongKeys     uint64   `json:"operations_on_long_keys,omitempty"`
	Modelled     bool     `json:"bytes_estimated,omitempty"` // the bytes come from a model of the server that wrote the dump
	// Top has the ranking, or that of each of the Groups, one after the other.
	Top     []Key         `json:"top"`
	GroupBy groups.Kind   `json:"group_by,omitempty"`
	Groups  []Group       `json:"groups,omitempty"`
	Gates   []gate.Result `json:"gates,omitempty"`
	// ByType has the largest key of each type, if the ranking is by bytes or elements. It leaves out
	// GuessedTypes keys of running servers, none of which is larger than that of its presumed type.
	ByType       []Key  `json:"largest_by_type,omitempty"`
	GuessedTypes uint64 `json:"guessed_types,omitempty"`

	Servers []footprint.Server `json:"servers,omitempty"` // the memory of running servers
	Streams []keyset.Stream    `json:"streams,omitempty"` // what the largest streams hold

	brief     bool // the report must fit a screen
	onCluster bool // the keys are on several known nodes
}

// Key is a ranked key. Its name is quoted in redis-cli's style if it is not
// printable.
type Key struct {
	dump.Row
	Cut   bool   `json:"key_cut,omitempty"`
	Group string `json:"group,omitempty"`

	groupNumber int
}

// Options say what a report knows beside the keys.
type Options struct {
	Nodes *groups.Nodes // nil if they are unknown
	Live  bool          // some input is a running server
	Types []string      // the types that a filter selects; empty for all
}

// Report returns the report on the keys that were visited. It returns an error
// if the inputs lack the measure.
func (r *Rankers) Report(s *keyset.Summary, o Options) (*Report, error) {
	all := r.joined(&s.Logged)
	if len(all.list) == 0 && s.Keys+s.LoggedOps > 0 {
		return nil, fmt.Errorf("--by %s: the inputs lack this measure; want %s", r.by.name, r.by.want)
	}
	ranked := newTopReport(r.by.name, s, all, o.Nodes)
	if all.estimated > 0 && o.Live && r.by.name == "elements" {
		ranked.LengthsAsked = o.Types
		if len(ranked.LengthsAsked) == 0 {
			ranked.LengthsAsked = []string{"hash", "list", "set", "zset", "stream", "string"}
		}
	}
	if r.by.name == "ops" {
		if s.LoggedOps == 0 && o.Live {
			ranked.Exact = false
		}
		ranked.OpsError = s.Logged.Error()
		ranked.LongKeys = s.Logged.LongOps
	}
	if r.rule != nil {
		if err := r.addGroups(ranked, s, o.Nodes); err != nil {
			return nil, err
		}
	}
	ranked.addNotices(all.estimated)
	return ranked, nil
}

func newTopReport(by string, s *keyset.Summary, all *leaders, nodes *groups.Nodes) *Report {
	r := &Report{
		Inputs:     s.Names,
		Partial:    s.Partial,
		RankedBy:   by,
		Keys:       s.Keys,
		Measured:   s.Measured,
		Exact:      all.estimated == 0 && !s.Partial && !s.Untracked && s.UnsureKeys == 0 && s.UnknownCommands == 0,
		UnsureKeys: s.UnsureKeys,
		Top:        []Key{},
		onCluster:  nodes != nil && nodes.Owners != nil && len(nodes.Owners.Nodes) > 1,
	}
	r.Servers = s.Servers()
	r.Notices = report.NoticesOf(s)
	if by == "bytes" {
		r.Streams = s.Streams
	}
	if (by == "bytes" && s.Sampled) || (by != "ops" && s.Notices().Has(keyset.Unfollowed)) || s.Notices().Has(keyset.SlotsMoved) {
		r.Exact = false
	}
	for _, n := range s.Inputs {
		r.Modelled = r.Modelled || by == "bytes" && n.Dump.Version > 0
	}
	for _, k := range all.sorted() {
		r.Top = append(r.Top, newTopKey(&k, nodes))
	}
	r.GuessedTypes = all.types.guessed
	for _, k := range all.types.sorted() {
		r.ByType = append(r.ByType, newTopKey(&k, nodes))
	}
	return r
}

func newTopKey(k *rankedKey, nodes *groups.Nodes) Key {
	key := k.Key
	if key.Kind == rdb.String {
		key.Elements = 0
	}
	r := dump.NewRow(&key, nil)
	r.Key = report.Printable(k.text)
	r.KeyBytes = nil
	r.TextBytes = nil // parts lack it, and give the same report as their inputs
	r.Slot = int(k.slot)
	r.Node = nodes.NameAt(&key, k.slot)
	if k.Encoding == rdb.EncodingUnknown {
		r.Encoding = ""
	}
	return Key{Row: r, Cut: k.cut}
}

var (
	opsInexact = notice.Define("ops_inexact", notice.Warning, keyset.MetricOps)
	longKeys   = notice.Define("long_keys_left_out", notice.Warning, keyset.MetricOps)
	unasked    = notice.Define("ranking_incomplete", notice.Warning)
)

// addNotices adds what the ranking lacks. estimated counts the keys whose weight was not read.
func (r *Report) addNotices(estimated uint64) {
	if r.OpsError > 0 {
		r.Notices.Addf(opsInexact, "There are too many keys to count each: operations are lower bounds, and up to %s too low.", human.Count(r.OpsError))
	}
	if estimated > 0 {
		r.Notices.Addf(unasked, "The ranking leaves out %s of %s, which the server was not asked about. --exact asks about all.",
			human.Count(estimated), human.Counted(r.Keys, "key"))
	}
	if r.LongKeys > 0 {
		r.Notices.Addf(longKeys, "The ranking leaves out %s on keys longer than %s.", human.Counted(r.LongKeys, "operation"), human.Bytes(keyset.MaxTagBytes))
	}
}

func (r *Report) answer() string {
	switch {
	case len(r.Top) == 0:
		return report.NoKeys
	case r.Exact && r.OpsError == 0:
		return "The ranking is exact: it covers " + r.allKeys() + "."
	}
	return "The ranking is an estimate."
}

// data returns the key's row of the summary.
func (k *Key) data() human.Cell {
	var expires *bool
	ttl := k.TTL
	if ttl != nil {
		expires = new(*ttl >= 0)
		ttl = report.Known(*ttl, *expires)
	}
	return report.Data("key", k.Key).With("type", k.Type).With("memory_bytes", k.Bytes).With("requests", k.Ops).
		With("elements", k.Elements).With("encoding", k.Encoding).With("expires", expires).With("ttl_s", ttl).
		With("idle_s", k.Idle).With("database", k.DB).With("slot", k.Slot).With("node", k.Node).With("group", k.Group)
}

// lastFirst returns a list with its last element moved to the front.
func lastFirst[T any](list []T) []T { return slices.Concat(list[len(list)-1:], list[:len(list)-1]) }

func (r *Report) allKeys() string {
	noun := "key"
	if r.Source.Filter != "" {
		noun = "selected key"
	}
	if r.Keys == 1 {
		return "the only " + noun
	}
	return "all " + human.Counted(r.Keys, noun)
}

// needsDB reports whether some key is outside the default database.
func needsDB(keys []Key) bool {
	return slices.ContainsFunc(keys, func(k Key) bool { return k.DB != nil && *k.DB != 0 })
}

// shownDB returns the key's database if its table needs that column.
func (k *Key) shownDB(needed bool) string {
	if !needed {
		return ""
	}
	return formatOptional(k.DB, strconv.Itoa)
}

func (k *Key) shownName() string {
	if k.Cut {
		return k.Key + "…"
	}
	return k.Key
}

func formatCount(n *uint64) string { return formatOptional(n, human.Count[uint64]) }

// Document returns the ranking in a readable form.
func (r *Report) Document() *human.Document {
	doc := &human.Document{Title: "Keys by " + r.RankedBy}
	summary := report.Summary(lists.Map(r.Top, func(k Key) human.Cell { return k.data() })...)
	if len(r.Top) == 0 {
		summary = report.Summary(report.If(false, new(Key).data()))
	}
	doc.Sections = []human.Section{{Lead: human.Say(r.answer())}, summary}
	if r.Gates != nil {
		doc.Sections = append(doc.Sections, gate.Section(r.Gates))
	}
	rankings := r.groupSections()
	if r.GroupBy == "" {
		rankings = r.rankingSections(doc.Title, r.Top)
	}
	doc.Sections = append(append(doc.Sections, rankings...), r.typesSection())
	return doc
}

// rankingSections returns the table of some keys, once for a page and once for the other media.
func (r *Report) rankingSections(title string, keys []Key) []human.Section {
	// The key is the last column, so that it can be copied as a whole.
	t := human.NewTable("bytes", "ops", "elements", "type", "ttl", "idle", "db", "slot", "node", "key").Numbers(0).Texts(3, 8).Names(9)
	withDB := needsDB(keys) && r.GroupBy != groups.Database
	var notes []human.Line
	for _, k := range keys {
		idle, node, key := "", "", k.shownName()
		if r.onCluster && r.GroupBy != groups.Node {
			node = k.Node
		}
		if k.Idle != nil && (r.RankedBy == "idle" || *k.Idle >= report.MinShownIdleSeconds) {
			idle = report.Idle(*k.Idle)
		}
		t.Add(formatCount(k.Bytes), formatCount(k.Ops), formatCount(k.Elements), k.Type, formatOptional(k.TTL, formatTTL), idle, k.shownDB(withDB),
			strconv.Itoa(k.Slot), node, key)
		for i := range r.Streams {
			if report.Printable(string(r.Streams[i].Key)) == k.Key {
				notes = append(notes, human.Item(report.DescribeStream(&r.Streams[i], key)))
			}
		}
	}
	// On a narrow page, that column would lie beyond the edge.
	onPage := &human.Table{Columns: lastFirst(t.Columns), Rows: lists.Map(t.Rows, lastFirst)}
	return []human.Section{
		{Only: human.OffPage, Title: title, Table: t.WithoutEmpty(), Notes: notes},
		{Only: human.OnPage, Title: title, Table: onPage.WithoutEmpty(), Notes: notes},
	}
}

// formatTTL formats a time to live.
func formatTTL(seconds float64) string {
	switch {
	case seconds < 0:
		return "never"
	case seconds == 0:
		return "expired"
	}
	return human.Seconds(seconds)
}

// formatOptional formats a value, and returns "" for nil.
func formatOptional[T any](value *T, format func(T) string) string {
	if value == nil {
		return ""
	}
	return format(*value)
}
