package assess

import (
	"cmp"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/gate"
)

// Place says where the table that leads every report shows a metric.
type Place int

// The places.
const (
	PlainRow    Place = iota // below the main rows
	RepeatedRow              // below those, if runs were repeated
	MainRow                  // where the table's own code puts it, often in a cell with others
	Remark                   // beside another figure of a single run
	NoRow                    // only if a conclusion needs it
)

// RowTitle returns the title of the metric in that table.
func (m *Metric) RowTitle(repeated bool) string {
	if m.Name == "pause" && repeated { // the typical value of several runs is no superlative
		return "typical pause"
	}
	return cmp.Or(m.row, m.Title)
}

// Column returns the name of the metric's column in CSV. It ends with the unit, unless the metric is a count.
func (m *Metric) Column() string {
	name := strings.NewReplacer(".", "_", "-", "_").Replace(m.Name)
	if m.Unit != gate.Count {
		name += "_" + gate.UnitName(m.Unit)
	}
	return cmp.Or(m.column, name)
}

// storedOrder is the order in which records and comparisons first stored their figures. It needs no further names.
var storedOrder = strings.Fields(`throughput capacity achieved-rate p50 p99 p99.9 max cpu hits migration pause outside.p50 outside.p99
	during.p99 downtime lost-writes skew outside.throughput during.throughput migration.rate redirects.moved redirects.ask
	redirects.tryagain redirects during.max skew.after skew.threads cpu.used cpu.throughput delivery.p99 undisturbed.p99 memory`)

// Tabled returns the metrics that the table may show.
func Tabled() []*Metric { return append(lists.Map(storedOrder, Named), Appended()...) }

// Appended returns those of them that came after storedOrder.
func Appended() []*Metric { return lists.Where(Metrics, (*Metric).IsAppended) }

// IsAppended reports whether the metric is one of Appended.
func (m *Metric) IsAppended() bool { return m.Place != NoRow && !slices.Contains(storedOrder, m.Name) }

// The metrics that people publish next to the throughput. Every comparison and sweep shows them
// for the whole run, whether or not it judges them.
var (
	PublishedLatencies = []string{"mean", "p50", "p99", "p99.9"}
	Published          = slices.Concat(PublishedLatencies, []string{"cpu", "memory", "memory.used"})
)
