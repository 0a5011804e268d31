package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/partfile"
	"slotbench/internal/keys/template"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
)

const templatesExamples = `  # how are keys named, and which names take the memory?
  analyze templates dump.rdb --by bytes

  # the most requested keys
  timeout 60 redis-cli monitor | analyze templates - --by ops

  # all templates, for a script
  redis-cli --scan | analyze templates - --top 0 --format json`

const templatesLong = `templates reports how keys are named. It splits keys at their delimiters, and
groups those that differ only in numbers, identifiers, dates and names under one
template, such as cart:{<uuid>}:items. INPUT is as for analyze keys, except slot
statistics.

Wildcards are <int>, <epoch> (seconds or milliseconds from 2001 to 2036),
<date>, <hexN> (N digits; <hex> if the length varies), <uuid>, <base64>,
<email>, <bytes>, <rest> (everything after 24 tokens) and <word>. A <word>
stands for names at a position that had more than 24 different ones (512 at the
beginning of a key); rarer words stay as they are. Random text that contains a
delimiter by chance is grouped with other text of its kind.

"slots" is the largest number of the 16,384 slots that a template can reach.
CRC16 is linear, so keys of one length that differ in r bits reach 2^r slots.

If the inputs have times to live, the report shows how many keys and bytes of
each template never expire, and when the others expire.

templates needs one pass and bounded memory: it distinguishes at most 32,768
positions in names, and counts the rest as <other>. Keys that occur twice count
twice. Keys that a log of operations deletes are counted; those that an
append-only file deletes are not.
` + filterHelp + `

Exit status: as for analyze keys.`

type templatesOptions struct {
	reading    readingOptions
	by, format string
	top        int
	measure    keyset.Measure
}

func newTemplates(p *program) *cobra.Command {
	o := &templatesOptions{}
	cmd := o.reading.readingCommand(&cobra.Command{
		Use: "templates INPUT...", Short: "Report how keys are named, and how much each template takes",
		Long: templatesLong, Example: templatesExamples, Args: requireInput,
	}, o.validate, func(ctx context.Context, inputs []string) error { return p.templates(ctx, o, inputs) })
	flags := cmd.Flags()
	flags.StringVar(&o.by, "by", "keys", "rank templates by keys, bytes or ops")
	flags.IntVar(&o.top, "top", 30, "number of templates to list; 0: all")
	addFormat(flags, &o.format)
	return cmd
}

func (o *templatesOptions) validate(f *faults) {
	var err error
	if o.measure, err = keyset.ParseMeasure(o.by); err != nil {
		f.addf("--by: %w", err)
	}
	f.checkRange("--top", o.top, 0, maxTop)
	checkFormat(f, o.format)
}

// miners finds templates in parallel, with a miner for each reading goroutine
// and for each part.
type miners struct {
	list      []*template.Miner
	configure func(*template.Miner) // configures each new miner; may be nil
}

// visitPart adds the templates of a part.
func (m *miners) visitPart(f *partfile.File) error {
	if f.Templates == nil {
		return noNamesError(f)
	}
	miner, err := template.FromSection(f.Templates)
	if err == nil {
		m.list = append(m.list, miner)
	}
	return err
}

// countByNode makes a miner count the load of each template by node.
func (o *keysOptions) countByNode(m *template.Miner) {
	m.Owners = len(o.slotOwners.Nodes)
	if m.Owners <= maxTemplateNodes {
		m.Owner = func(crc uint16) int { return o.slotOwners.Owner(slot.DefaultCount.FromCRC(crc)) }
	}
}

// maxTemplateNodes is the largest number of nodes for which the load of each
// template is counted by node. That takes three numbers per template and node.
const maxTemplateNodes = 256

func (m *miners) visit() func(*keyset.Key) {
	miner := template.New()
	if m.configure != nil {
		m.configure(miner)
	}
	m.list = append(m.list, miner)
	return miner.Add
}

// templates returns the templates that all miners have found, or nil if there
// are no miners.
func (m *miners) templates() []*template.Template {
	if len(m.list) == 0 {
		return nil
	}
	return m.joined().Templates()
}

// joined merges all miners into one, which is the only one left afterwards.
func (m *miners) joined() *template.Miner {
	for _, other := range m.list[1:] {
		m.list[0].Join(other)
	}
	m.list = m.list[:1]
	return m.list[0]
}

// templatesReport is the report of analyze templates.
type templatesReport struct {
	totals
	HasTTLs   bool             `json:"ttls_told"`
	Sampled   bool             `json:"bytes_sampled,omitempty"` // not all keys of the running servers were measured
	RankedBy  string           `json:"ranked_by"`
	Count     int              `json:"template_count"` // the total number of templates; Templates holds only the heaviest
	Templates []templateReport `json:"templates"`
}

// templateReport holds the figures of one template.
type templateReport struct {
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
}

func (p *program) templates(ctx context.Context, o *templatesOptions, inputs []string) error {
	m := &miners{}
	s, err := p.readWith(ctx, &o.reading, inputs, m.visit, m.visitPart)
	if s == nil {
		return err
	}
	if missing := missingMeasure(o.measure, s); missing != nil {
		return errors.Join(err, missing)
	}
	r := &templatesReport{
		totals: totalsOf(s), HasTTLs: s.Values.HasTTLs, Sampled: s.Sampled, RankedBy: o.measure.String(),
	}
	r.fill(m.templates(), o)
	return errors.Join(err, p.print(o.format, r))
}

// fill adds the heaviest templates to the report.
func (r *templatesReport) fill(all []*template.Template, o *templatesOptions) {
	var keys, bytes, ops uint64 // sums over the templates, including keys that a log deletes
	for _, t := range all {
		keys, bytes, ops = keys+t.Keys, bytes+t.Bytes, ops+t.Ops
	}
	slices.SortStableFunc(all, func(a, b *template.Template) int {
		weight := func(t *template.Template) uint64 { return o.measure.Of(t.Keys, t.Bytes, t.Ops) }
		return cmp.Compare(weight(b), weight(a))
	})
	r.Count = len(all)
	if o.top > 0 {
		all = all[:min(o.top, len(all))]
	}
	r.Templates = []templateReport{}
	for _, t := range all {
		row := templateReport{
			Template: printable(t.Text), Keys: t.Keys, KeysShare: shareOf(t.Keys, keys),
			Bytes: t.Bytes, BytesShare: shareOf(t.Bytes, bytes), Ops: t.Ops, OpsShare: shareOf(t.Ops, ops),
			KeyBytesMin: t.MinKey, KeyBytesMax: t.MaxKey, Tagged: t.Tagged, Tags: uint64(t.Parts.Estimate() + 0.5),
			SlotBits: t.Span.SlotBits(), Reachable: 1 << t.Span.SlotBits(), Example: printable(t.Example),
		}
		if t.Keys > 0 {
			row.KeyBytesMean = float64(t.KeyBytes) / float64(t.Keys)
			if t.HasTTLs {
				row.TTLShare = 1 - shareOf(t.TTLs[keyset.NoTTL], t.Keys)
			}
		}
		row.Type, row.Lifetimes, row.BytesError = mainType(&t.Stats), newLifetimes(&t.Stats), t.BytesError()
		r.Templates = append(r.Templates, row)
	}
}

func (r *templatesReport) document() *human.Document {
	doc := &human.Document{Title: "Key templates"}
	if len(r.Templates) == 0 {
		return emptyDocument(doc.Title, r.Partial)
	}
	first := human.Section{Lead: partialWarning(r.Partial)}
	first.Lead = append(first.Lead, human.Say(fmt.Sprintf("%s in %s.", human.Counted(r.Keys, "key"), human.Counted(r.Count, "template")))...)
	if r.Sampled {
		first.Lead = append(first.Lead, human.Say("analyze measured some keys of the running servers and estimates the bytes of the others from them; ± is half of a 95 % interval. --exact measures every key.")...)
	}
	title := "Templates by " + r.RankedBy
	if r.Count > len(r.Templates) {
		title += fmt.Sprintf(" (the first %d)", len(r.Templates))
	}
	doc.Sections = []human.Section{first, {Title: title, Table: r.weights()}}
	if r.HasTTLs {
		doc.Sections = append(doc.Sections, r.lifetimesSection())
	}
	names := human.NewTable("template", "key length", "tags", "slots ≤", "an example").Names(0, 4)
	for _, t := range r.Templates {
		names.Add(shorten(t.Template), formatLengths(t.KeyBytesMin, t.KeyBytesMax), formatTagCount(&t), human.Count(t.Reachable), shorten(t.Example))
	}
	doc.Sections = append(doc.Sections, human.Section{Title: "Names of the keys", Table: names})
	return doc
}

// weights returns a table of the templates' keys, bytes and operations, omitting
// measures that the inputs lack.
func (r *templatesReport) weights() *human.Table {
	t := human.NewTable("template", "keys", "share", "bytes", "share", "per key", "±", "ops", "share").Names(0)
	for _, row := range r.Templates {
		cells := []string{shorten(row.Template), human.Count(row.Keys), human.Percent(row.KeysShare), "", "", "", "", "", ""}
		if r.HasBytes {
			copy(cells[3:], []string{human.Count(row.Bytes), human.Percent(row.BytesShare), human.Count(row.Bytes / max(row.Keys, 1))})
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
func (t *templateReport) bytesError() string {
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

func formatTagCount(t *templateReport) string {
	switch {
	case t.Tagged == 0:
		return "–"
	case t.Tags > exactTags:
		return "≈ " + human.Count(t.Tags)
	}
	return human.Count(t.Tags)
}

func (r *templatesReport) sheet() [][]string {
	rows := [][]string{{"template", "keys", "keys_share", "bytes", "bytes_share", "ops", "ops_share", "key_bytes_mean", "key_bytes_min", "key_bytes_max", "tagged_keys", "distinct_tags", "reachable_slots", "main_type", "with_ttl", "example", "bytes_error"}}
	for _, name := range lifetimeNames {
		rows[0] = append(rows[0], "keys_"+name, "bytes_"+name)
	}
	for _, t := range r.Templates {
		row := []string{
			human.SheetText(t.Template), formatUint(t.Keys), formatFloat(t.KeysShare), formatUint(t.Bytes), formatFloat(t.BytesShare), formatUint(t.Ops), formatFloat(t.OpsShare),
			formatFloat(t.KeyBytesMean), strconv.Itoa(t.KeyBytesMin), strconv.Itoa(t.KeyBytesMax), formatUint(t.Tagged), formatUint(t.Tags), formatUint(t.Reachable),
			t.Type, formatFloat(t.TTLShare), human.SheetText(t.Example), formatFloat(t.BytesError),
		}
		for class := range lifetimeNames {
			if t.Lifetimes == nil {
				row = append(row, "", "")
			} else {
				row = append(row, formatUint(t.Lifetimes[class].Keys), formatUint(t.Lifetimes[class].Bytes))
			}
		}
		rows = append(rows, row)
	}
	return rows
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
func (r *templatesReport) lifetimesSection() human.Section {
	heads := []string{"template", "keys that never expire"}
	if r.HasBytes {
		heads = append(heads, "their bytes")
	}
	for _, c := range lifetimeColumns {
		heads = append(heads, c.head)
	}
	table := human.NewTable(heads...).Names(0)
	for _, t := range r.Templates {
		if t.Lifetimes == nil {
			continue
		}
		never := t.Lifetimes[keyset.NoTTL]
		row := []string{shorten(t.Template), human.Count(never.Keys)}
		if r.HasBytes {
			row = append(row, human.Count(never.Bytes))
		}
		for _, c := range lifetimeColumns {
			keys := uint64(0)
			for _, class := range c.classes {
				keys += t.Lifetimes[class].Keys
			}
			row = append(row, human.Percent(shareOf(keys, t.Keys)))
		}
		table.Add(row...)
	}
	return human.Section{Title: "Expiry, and the share of the keys in each TTL range", Table: table}
}
