package report

import (
	"io"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/output"
	"slotbench/internal/text/plot"
	"slotbench/results"
)

// File is a file that is written into a run's folder beside the record.
type File struct {
	Name    string
	Content []byte
}

// The names of the files that Files returns.
const (
	FileHTML     = "report.html"
	FileMarkdown = "report.md"
	FileMemtier  = "memtier.json"
	FileRedis    = "redis-benchmark.csv"
	FileResponse = "response.hgrm"
	FileService  = "service.hgrm"
	FileLog      = "response.hlog"
	FileCSV      = "report.csv"
)

// Files renders the record in every format: the HTML page, Markdown with its
// pictures, and the formats of other tools. If some formats fail, it still
// returns the other files, with an error that names each failure.
func Files(rec *results.Record, path string) ([]File, error) {
	out := runsOutput([]*results.Record{rec}, []string{path}, Options{})
	if rec.Unfinished { // see errNoOperations
		out.Exports = slices.DeleteFunc(out.Exports, func(e output.Export) bool { return e.File == FileMemtier || e.File == FileRedis })
	}
	addIf := func(recorded bool, name string, write func(io.Writer) error) {
		if recorded {
			out.Exports = append(out.Exports, output.Export{File: name, Write: write})
		}
	}
	addIf(rec.Totals.ResponseHDR != "", FileResponse, func(w io.Writer) error { return hgrm(w, rec.Totals.ResponseHDR) })
	addIf(rec.Totals.ServiceHDR != "", FileService, func(w io.Writer) error { return hgrm(w, rec.Totals.ServiceHDR) })
	addIf(len(rec.Intervals) > 0, FileLog, func(w io.Writer) error { return HDRLog(w, rec) })
	files, err := out.Files()
	if !showsFidelity(rec) { // otherwise the Markdown has brought the picture
		for _, p := range distributionsPicture(rec) {
			files = append(files, output.File{Name: p.Name + ".svg", Content: []byte(plot.File(p.Image))})
		}
	}
	return lists.Map(files, func(f output.File) File { return File(f) }), err
}
