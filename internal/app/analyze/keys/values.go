package keys

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/text/human"
)

// valuesReport holds the keys by type and by time to live.
type valuesReport struct {
	Types []keyset.TypeTotal `json:"types,omitempty"`
	TTLs  []ttlReport        `json:"ttl,omitempty"`
	// Idle sums up the keys that were not used for 30 days. It is nil if the inputs
	// have no last-access times.
	Idle *keyset.Total `json:"idle,omitempty"`
	// ForeverError and IdleError are the most by which guesses about the keys of
	// running servers make the first of TTLs and Idle wrong, 95 times in 100.
	ForeverError keyset.Total `json:"forever_error,omitzero"`
	IdleError    keyset.Total `json:"idle_error,omitzero"`
}

// ttlReport holds the totals for the keys in one TTL class.
type ttlReport struct {
	TTL string `json:"ttl"`
	keyset.Total
}

// inputReport describes an input, with the format that analyze recognised.
type inputReport struct {
	keyset.InputRow
	Server string `json:"server,omitempty"` // product name and version
}

func newValues(s *keyset.Summary) *valuesReport {
	v := &s.Values
	r := &valuesReport{Types: v.Types(), ForeverError: v.ForeverError, IdleError: v.IdleError}
	for i := range r.Types {
		if s.Uncounted > 0 && r.Types[i].Type != rdb.String.String() {
			r.Types[i].Elements = 0 // the sum would lack some collections
		}
	}
	if v.HasTTLs {
		for c, total := range v.TTLs {
			if total.Keys > 0 {
				r.TTLs = append(r.TTLs, ttlReport{keyset.TTLClass(c).String(), total})
			}
		}
	}
	if v.Timed.Keys > 0 {
		r.Idle = &v.Idle
	}
	if len(r.Types)+len(r.TTLs) == 0 && r.Idle == nil {
		return nil
	}
	return r
}

func newInputs(notes []keyset.Note) []inputReport {
	reports := []inputReport{}
	for _, n := range notes {
		r := inputReport{InputRow: n.Row()}
		r.Servers = nil // the totals have them
		if n.Dump.Server != "" {
			r.Server = n.Dump.Writer().String() + " " + n.Dump.Server
		}
		reports = append(reports, r)
	}
	return reports
}

// unpackNotable is the share of the reading time above which the report
// mentions the wait for decompression.
const unpackNotable = 0.5

// formatTitles holds the usual names of formats whose values of --input are short.
var formatTitles = map[string]string{"rdb": "RDB file", "aof": "append-only file", "part": "summary file", "monitor": "MONITOR log"}

// describe returns a sentence about the input, or "" if there is nothing notable.
func (r *inputReport) describe() string {
	var parts []string
	format := cmp.Or(formatTitles[r.Format], r.Format)
	obvious := slices.Contains([]string{keyset.Lines.String(), keyset.Raw.String()}, r.Format) || keyset.IsLive(r.Name)
	switch {
	case r.Version > 0 && r.OtherProduct != "":
		parts = append(parts, fmt.Sprintf("%s of %s %s", format, product.Named(r.OtherProduct), r.OtherVersion))
	case r.Version > 0 && r.Server != "":
		parts = append(parts, fmt.Sprintf("%s of %s, format %d", format, r.Server, r.Version))
	case r.Version > 0:
		parts = append(parts, fmt.Sprintf("%s, format %d", format, r.Version))
	case r.Service != "":
		parts = append(parts, product.Named(r.Service).String())
	case len(r.Columns) > 0:
		columns := lists.Map(r.Columns, func(name string) string { return cmp.Or(name, "-") })
		parts = append(parts, fmt.Sprintf("%s with the columns %s", r.Format, strings.Join(columns, ", ")))
	case !obvious || r.Packed != "":
		parts = append(parts, format)
	}
	if dbs := describeDatabases(r.DBs); dbs != "" {
		parts = append(parts, dbs)
	}
	if r.Checksum != "" {
		parts = append(parts, "checksum "+r.Checksum)
	}
	if r.Packed != "" {
		parts = append(parts, r.Packed)
		if r.UnpackBusy > unpackNotable {
			parts = append(parts,
				fmt.Sprintf("decompression is the bottleneck: everything else waited for it %s of the time",
					human.Percent(r.UnpackBusy)))
		}
	}
	if len(parts) == 0 {
		return ""
	}
	return fmt.Sprintf("%s: %s.", r.Name, strings.Join(parts, "; "))
}

// maxDatabasesListed limits how many databases are listed for each input.
const maxDatabasesListed = 8

// describeDatabases returns the databases that hold the keys, or "" if only the
// first database holds any.
func describeDatabases(dbs []keyset.Database) string {
	if len(dbs) == 0 || len(dbs) == 1 && dbs[0].DB == 0 {
		return ""
	}
	var parts []string
	for i, d := range dbs {
		if i == maxDatabasesListed {
			parts = append(parts, fmt.Sprintf("… %d in all", len(dbs)))
			break
		}
		holds := human.Counted(d.Keys, "key")
		if d.Bytes > 0 {
			holds += ", " + human.Bytes(d.Bytes)
		}
		parts = append(parts, fmt.Sprintf("%d (%s)", d.DB, holds))
	}
	if len(dbs) == 1 {
		return "database " + parts[0]
	}
	return "databases " + strings.Join(parts, ", ")
}

// describeInputs returns sentences about each input's detected format, and about
// how it was read.
func (r *Report) describeInputs() []string {
	var lines []string
	for i := range r.Read {
		if text := r.Read[i].describe(); text != "" {
			lines = append(lines, text)
		}
		if len(lines) == keyset.MaxInputsListed {
			lines = append(lines, fmt.Sprintf("… %d inputs in all.", len(r.Read)))
			break
		}
	}
	if len(r.Since) > 0 {
		lines = append(lines, "Operations are counted since "+strings.Join(r.Since, ", ")+".")
	}
	if r.LoggedOps != r.LoggedRequests {
		lines = append(lines, fmt.Sprintf("The log has %s with %s on keys, of which %s are writes. "+
			"Nodes, slots and hash tags count requests; hot keys and key patterns count each key.",
			human.Counted(r.LoggedRequests, "request"), human.Counted(r.LoggedOps, "operation"), human.Count(r.Writes)))
	} else if r.LoggedOps > 0 {
		lines = append(lines,
			fmt.Sprintf("The log has %s, of which %s are writes.", human.Counted(r.LoggedOps, "operation"), human.Count(r.Writes)))
	}
	return lines
}

// valueSections returns the tables of types and times to live.
func (r *Report) valueSections() []human.Section {
	if r.Values == nil {
		return nil
	}
	types := human.NewTable("type", "encoding", "keys", "share", "bytes", "share", "bytes per key", "elements").Texts(1).Named("types")
	for _, t := range r.Values.Types {
		elements := human.OptionalValue("elements", report.Known(t.Elements, r.Uncounted == 0 || t.Elements > 0), human.Count)
		row := append([]human.Cell{human.Text("type", t.Type), human.Text("encoding", t.Encoding)}, r.shareCells(t.Total)...)
		types.Put(append(row, report.If(r.HasBytes, human.Shown(human.Count(t.Bytes/t.Keys))), elements)...)
	}
	ttls := human.NewTable("left", "keys", "share", "bytes", "share").Named("ttls")
	for _, t := range r.Values.TTLs {
		ttls.Put(append([]human.Cell{human.Text("ttl", t.TTL)}, r.shareCells(t.Total)...)...)
	}
	return []human.Section{
		{Title: "Types and encodings" + r.ofSelection(), Table: types.WithoutEmpty()},
		{Title: "Time to live" + r.ofSelection(), Table: ttls.WithoutEmpty()},
	}
}

// shareCells returns some keys and their bytes, each with its share of all.
func (r *Report) shareCells(t keyset.Total) []human.Cell {
	return []human.Cell{
		human.Value("keys", t.Keys, human.Count),
		human.Value("keys_share", report.Share(t.Keys, r.Keys), human.Percent),
		report.If(r.HasBytes, human.Value("memory_bytes", t.Bytes, human.Count)),
		report.If(r.HasBytes, human.Value("memory_share", report.Share(t.Bytes, r.Bytes), human.Percent)),
	}
}
