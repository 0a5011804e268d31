// Package templates makes the report of analyze templates: how keys are named, and
// how much each template takes.
package templates

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/prefixtree"
	"slotbench/internal/keys/template"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/text/human"
)

// Report is the report of analyze templates.
type Report struct {
	report.Header
	report.Totals
	HasTTLs   bool   `json:"ttls_told"`
	Sampled   bool   `json:"bytes_sampled,omitempty"` // some sizes of running servers are estimates
	RankedBy  string `json:"ranked_by"`
	Count     int    `json:"template_count"` // the total number of templates; Templates holds only the heaviest
	Templates []Row  `json:"templates"`
	// Patterns has these templates and the sum of all others, in the form of analyze keys.
	Patterns []report.Pattern `json:"patterns"`
}

// Row holds the figures of one template.
type Row struct {
	Template  string  `json:"template"`
	Keys      uint64  `json:"keys"`
	KeysShare float64 `json:"keys_share"`
	Bytes     uint64  `json:"bytes"`
	// BytesError is half the width of the 95 % confidence interval of Bytes, if
	// Bytes was estimated from a sample. It is -1 if too few keys were measured.
	BytesError   float64          `json:"bytes_error,omitempty"`
	BytesShare   float64          `json:"bytes_share"`
	Ops          uint64           `json:"ops"`
	OpsShare     float64          `json:"ops_share"`
	KeyBytesMean float64          `json:"key_bytes_mean"`
	KeyBytesMin  int              `json:"key_bytes_min"`
	KeyBytesMax  int              `json:"key_bytes_max"`
	Tagged       uint64           `json:"tagged_keys"`
	Tags         uint64           `json:"distinct_tags"`       // exact up to 255; beyond that, an estimate with a standard error of 6 %
	SlotBits     int              `json:"slot_bits"`           // the template can reach at most 2^SlotBits slots
	Reachable    uint64           `json:"reachable_slots"`     // the largest number of slots that the template can reach
	Type         string           `json:"main_type,omitempty"` // the most frequent type of its keys
	TTLShare     float64          `json:"with_ttl,omitempty"`  // the share of its keys that expire
	Example      string           `json:"example"`
	Lifetimes    []lifetimeReport `json:"lifetimes,omitempty"` // the keys by TTL class; nil if no input has times to live

	short string // the template as tables show it
}

// NewReport returns the report on the heaviest templates by a measure. If top
// is 0, it lists all of them.
func NewReport(s *keyset.Summary, all []*template.Template, by keyset.Measure, top int) *Report {
	r := &Report{Totals: report.TotalsOf(s), HasTTLs: s.Values.HasTTLs, Sampled: s.Sampled, RankedBy: by.String()}
	r.Notices = report.NoticesOf(s)
	r.fill(prefixtree.Gather(all), by, top)
	return r
}

// fill adds the heaviest templates to the report.
func (r *Report) fill(all []*template.Template, by keyset.Measure, top int) {
	var keys, bytes, ops uint64 // sums over the templates, including keys that a log deletes
	for _, t := range all {
		keys = keys + t.Keys
		bytes = bytes + t.Bytes
		ops = ops + t.Ops
	}
	slices.SortStableFunc(all, func(a, b *template.Template) int {
		weight := func(t *template.Template) uint64 { return by.Of(t.Keys, t.Bytes, t.Ops) }
		return cmp.Compare(weight(b), weight(a))
	})
	r.Count = len(all)
	r.Patterns = patternsOf(all, cmp.Or(top, len(all)))
	if top > 0 {
		all = all[:min(top, len(all))]
	}
	r.Templates = []Row{}
	for _, t := range all {
		row := Row{
			Template:    report.Printable(t.Text),
			Keys:        t.Keys,
			KeysShare:   report.Share(t.Keys, keys),
			Bytes:       t.Bytes,
			BytesShare:  report.Share(t.Bytes, bytes),
			Ops:         t.Ops,
			OpsShare:    report.Share(t.Ops, ops),
			KeyBytesMin: t.MinKey,
			KeyBytesMax: t.MaxKey,
			Tagged:      t.Tagged,
			Tags:        uint64(t.Parts.Estimate() + 0.5),
			SlotBits:    t.Span.SlotBits(),
			Reachable:   1 << t.Span.SlotBits(),
			Example:     report.Printable(t.Example),
		}
		if t.Keys > 0 {
			row.KeyBytesMean = float64(t.KeyBytes) / float64(t.Keys)
			if t.HasTTLs {
				row.TTLShare = 1 - report.Share(t.TTLs[keyset.NoTTL], t.Keys)
			}
		}
		row.Type = mainType(&t.Stats)
		row.Lifetimes = newLifetimes(&t.Stats)
		row.BytesError = t.BytesError()
		r.Templates = append(r.Templates, row)
	}
	for i, short := range report.ShortenAll(lists.Map(r.Templates, func(row Row) string { return row.Template })) {
		r.Templates[i].short = short
	}
}

// patternsOf returns the first templates, and one pattern for the rest.
func patternsOf(all []*template.Template, first int) (patterns []report.Pattern) {
	others := report.Pattern{Pattern: report.Others}
	var forever uint64
	for i, t := range all {
		if i < first {
			patterns = append(patterns, report.Pattern{
				Pattern: report.Printable(t.Text), Type: mainType(&t.Stats), Keys: t.Keys, Bytes: t.Bytes, Ops: t.Ops,
				Forever: report.Known(t.TTLs[keyset.NoTTL], t.HasTTLs),
				Margin:  report.Known(t.BytesError()/float64(max(t.Bytes, 1)), t.BytesError() >= 0),
			})
			continue
		}
		others.Keys += t.Keys
		others.Bytes += t.Bytes
		others.Ops += t.Ops
		if t.HasTTLs {
			forever += t.TTLs[keyset.NoTTL]
			others.Forever = &forever
		}
	}
	if len(all) > first || len(all) == 0 {
		patterns = append(patterns, others)
	}
	return patterns
}

// Document returns the report in a readable form.
func (r *Report) Document() *human.Document {
	doc := &human.Document{Title: "Key patterns"}
	first := human.Section{Lead: human.Say(report.NoKeys)}
	if r.Count > 0 {
		first.Lead = human.Say(fmt.Sprintf("%s in %s.", human.Counted(r.Keys, "key"), human.Counted(r.Count, "key pattern")))
	}
	title := "Key patterns by " + r.RankedBy
	if r.Count > len(r.Templates) {
		title += fmt.Sprintf(" (the first %d)", len(r.Templates))
	}
	doc.Sections = []human.Section{first, r.PatternSummary(r.Patterns), {Title: title, Table: r.weights()}}
	if r.HasTTLs {
		doc.Sections = append(doc.Sections, report.Detail(r.lifetimesSection()))
	}
	names := human.NewTable("key pattern", "key length", "tags", "slots ≤", "an example").Names(0, 4).Named("names")
	for _, t := range r.Templates {
		names.Put(t.nameCell(), human.Shown(formatLengths(t.KeyBytesMin, t.KeyBytesMax)).With("name_low_bytes", t.KeyBytesMin).With("name_high_bytes", t.KeyBytesMax),
			human.Shown(formatTagCount(&t)).With("tags", report.Known(t.Tags, t.Tagged > 0)), human.Value("slots", t.Reachable, human.Count), human.Value("key", t.Example, report.Shorten))
	}
	doc.Sections = append(doc.Sections, human.Section{Role: human.Detail, Title: "Names of the keys", Table: names})
	return doc
}

func (t *Row) nameCell() human.Cell { return human.Shown(t.short).With("pattern", t.Template) }

// weights returns a table of the templates' keys, bytes and operations, omitting
// measures that the inputs lack.
func (r *Report) weights() *human.Table {
	t := human.NewTable("key pattern", "keys", "share", "bytes", "share", "per key", "± (95 %)", "ops", "share").Names(0)
	for _, row := range r.Templates {
		cells := []string{
			row.short, human.Count(row.Keys), human.Percent(row.KeysShare), "", "", "", "", "", "",
		}
		if r.HasBytes {
			copy(cells[3:],
				[]string{human.Count(row.Bytes), human.Percent(row.BytesShare), human.Count(row.Bytes / max(row.Keys, 1))})
		}
		if r.Sampled {
			cells[6] = row.bytesError()
		}
		if r.HasOps {
			copy(cells[7:], []string{human.Count(row.Ops), human.Percent(row.OpsShare)})
		}
		t.Add(cells...)
	}
	return t.WithoutEmpty()
}

// bytesError formats the margin of error of t.Bytes as a percentage.
func (t *Row) bytesError() string {
	switch {
	case t.BytesError < 0:
		return "?"
	case t.BytesError == 0 || t.Bytes == 0:
		return "exact"
	}
	return human.Percent(t.BytesError / float64(t.Bytes))
}

func formatLengths(least, most int) string {
	if least == most {
		return strconv.Itoa(least)
	}
	return fmt.Sprintf("%d–%d", least, most)
}

// exactTags is the largest exact tag count. Larger counts are estimates.
const exactTags = 255

func formatTagCount(t *Row) string {
	switch {
	case t.Tagged == 0:
		return "–"
	case t.Tags > exactTags:
		return "≈ " + human.Count(t.Tags)
	}
	return human.Count(t.Tags)
}

// mainType returns the most frequent type of a template's keys.
func mainType(s *template.Stats) string {
	if !s.HasKinds {
		return ""
	}
	return rdb.Kind(slices.Index(s.Kinds[:], slices.Max(s.Kinds[:]))).String()
}

// lifetimeReport counts the keys of a template that fall into one TTL class.
type lifetimeReport struct {
	Expires string `json:"expires"`
	Keys    uint64 `json:"keys"`
	Bytes   uint64 `json:"bytes"`
}

// lifetimeNames holds the machine-readable names of the TTL classes.
var lifetimeNames = [keyset.TTLClasses]string{
	"never", "expired", "within_minute", "within_hour", "within_day", "within_7_days", "within_30_days", "later",
}

// newLifetimes returns the counts of all classes in their order, or nil if no
// input has times to live.
func newLifetimes(s *template.Stats) []lifetimeReport {
	if !s.HasTTLs {
		return nil
	}
	list := make([]lifetimeReport, keyset.TTLClasses)
	for class, name := range lifetimeNames {
		list[class] = lifetimeReport{name, s.TTLs[class], s.TTLBytes[class]}
	}
	return list
}

// lifetimeColumns holds the columns of the expiry table. Each column sums the
// keys of one or more TTL classes.
var lifetimeColumns = []struct {
	head    string
	classes []keyset.TTLClass
}{
	{"≤ 1 h", []keyset.TTLClass{keyset.Expired, keyset.TTLMinute, keyset.TTLHour}},
	{"≤ 1 d", []keyset.TTLClass{keyset.TTLDay}},
	{"≤ 7 d", []keyset.TTLClass{keyset.TTLWeek}},
	{"≤ 30 d", []keyset.TTLClass{keyset.TTLMonth}},
	{"later", []keyset.TTLClass{keyset.TTLLonger}},
}

// lifetimesSection returns a table with a row for each template. It shows how
// many of the keys and bytes never expire, and what share of the keys falls
// into each TTL range.
func (r *Report) lifetimesSection() human.Section {
	heads := []string{"key pattern", "no TTL"}
	if r.HasBytes {
		heads = append(heads, "their bytes")
	}
	for _, c := range lifetimeColumns {
		heads = append(heads, c.head)
	}
	table := human.NewTable(heads...).Names(0).Named("ttls")
	for _, t := range r.Templates {
		if t.Lifetimes == nil {
			continue
		}
		never := t.Lifetimes[keyset.NoTTL]
		row := []string{t.short, human.Count(never.Keys)}
		if r.HasBytes {
			row = append(row, human.Count(never.Bytes))
		}
		for _, c := range lifetimeColumns {
			keys := uint64(0)
			for _, class := range c.classes {
				keys += t.Lifetimes[class].Keys
			}
			row = append(row, human.Percent(report.Share(keys, t.Keys)))
		}
		table.Add(row...)
		for class, l := range t.Lifetimes {
			if l.Keys > 0 {
				table.PutHidden(t.nameCell().With("ttl", keyset.TTLClass(class).String()).With("keys", l.Keys).With("memory_bytes", report.Known(l.Bytes, r.HasBytes)))
			}
		}
	}
	return human.Section{Title: "Expiry, and the share of the keys in each TTL range", Table: table}
}
