package main

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/spf13/pflag"

	"slotbench/internal/text/human"
)

// printableReport is a report that program.print can write. For JSON output,
// the report itself is encoded.
type printableReport interface {
	// document returns the report in a readable form, with the answer first.
	document() *human.Document
	// sheet returns the report as rows of CSV, beginning with the header.
	sheet() [][]string
}

// The formats of a report.
const (
	formatTable    = "table"
	formatCSV      = "csv"
	formatMarkdown = "markdown"
	formatJSON     = "json"
	formatHTML     = "html" // only for reports that implement htmlReport
)

const formatNames = "table, csv, markdown or json"

// addFormat adds the flag --format, which all commands with a report have.
func addFormat(f *pflag.FlagSet, format *string) {
	f.StringVar(format, "format", formatTable, formatNames)
}

func checkFormat(f *faults, format string) {
	if !slices.Contains([]string{formatTable, formatCSV, formatMarkdown, formatJSON}, format) {
		f.addf("--format %q: want %s", format, formatNames)
	}
}

// htmlReport is a report that can be rendered as an HTML page.
type htmlReport interface{ html(io.Writer) error }

// print writes a report in a format that checkFormat has accepted.
func (p *program) print(format string, r printableReport) error {
	var err error
	switch format {
	case formatCSV:
		err = csv.NewWriter(p.stdout).WriteAll(r.sheet())
	case formatMarkdown:
		err = r.document().Markdown(p.stdout)
	case formatJSON:
		err = newJSONEncoder(p.stdout).Encode(r)
	case formatHTML:
		err = r.(htmlReport).html(p.stdout)
	default:
		doc := r.document()
		doc.Title = "" // the user has just typed the command, and needs no title
		err = doc.Terminal(p.stdout, human.StyleOf(p.stdout))
	}
	if err != nil {
		return fmt.Errorf("write the report: %w", err)
	}
	return nil
}

// newJSONEncoder returns an encoder that leaves <, > and & in keys unescaped.
func newJSONEncoder(w io.Writer) *json.Encoder {
	encoder := json.NewEncoder(w)
	encoder.SetEscapeHTML(false)
	return encoder
}

// formatUint and formatFloat format numbers for CSV, without units.
func formatUint(n uint64) string { return strconv.FormatUint(n, 10) }

func formatFloat(x float64) string { return strconv.FormatFloat(x, 'g', 9, 64) }

// sheetRows builds rows from cells keyed by column name.
type sheetRows struct {
	head []string
	rows [][]string
}

func newSheet(head ...string) *sheetRows { return &sheetRows{head, [][]string{head}} }

func (s *sheetRows) add(cells map[string]string) {
	row := make([]string, len(s.head))
	for i, name := range s.head {
		row[i] = cells[name]
	}
	s.rows = append(s.rows, row)
}
