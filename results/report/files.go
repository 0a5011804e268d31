package report

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/report/chart"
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
	var files []File
	var failed error
	add := func(name string, write func(io.Writer) error) {
		var out bytes.Buffer
		if err := write(&out); err != nil {
			failed = errors.Join(failed, fmt.Errorf("%s: %w", name, err))
			return
		}
		files = append(files, File{name, out.Bytes()})
	}
	add(FileHTML, func(w io.Writer) error { return HTML(w, []*results.Record{rec}, []string{path}) })
	doc := runDocument(rec, Options{Path: path})
	addPicture := func(section, id, title, svg string) {
		files = append(files, File{id + ".svg", []byte(svg)})
		if s := lists.Find(doc.Sections, func(s *human.Section) bool { return s.ID == section }); s != nil {
			s.Pictures = append(s.Pictures, human.Picture{Title: title, File: id + ".svg"})
		}
	}
	for _, section := range []string{sectionLatency, sectionPhases, sectionOperations, sectionDeliveries, sectionNodes, sectionCertificate, sectionClient} {
		for _, f := range sectionFigures(rec, section) {
			addPicture(section, f.ID, f.Title, chart.File(f.Lines, wideChart))
		}
		for _, p := range sectionStaticFigures(rec, section, "") {
			addPicture(section, p.id, p.title, chart.PictureFile(p.picture, wideChart))
		}
	}
	if svg, err := slotMapFile(rec); err != nil {
		failed = errors.Join(failed, fmt.Errorf("slots.svg: %w", err))
	} else if svg != "" {
		addPicture(sectionSkew, "slots", "Operations by slot", svg)
	}
	add(FileMarkdown, doc.Markdown)
	add(FileCSV, func(w io.Writer) error { return CSV(w, rec) })
	add(FileMemtier, func(w io.Writer) error { return Memtier(w, rec) })
	add(FileRedis, func(w io.Writer) error { return RedisBenchmarkCSV(w, rec) })
	if rec.Totals.ResponseHDR != "" {
		add(FileResponse, func(w io.Writer) error { return hgrm(w, rec.Totals.ResponseHDR) })
	}
	if rec.Totals.ServiceHDR != "" {
		add(FileService, func(w io.Writer) error { return hgrm(w, rec.Totals.ServiceHDR) })
	}
	if len(rec.Intervals) > 0 {
		add(FileLog, func(w io.Writer) error { return HDRLog(w, rec) })
	}
	return files, failed
}
