package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/buildinfo"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/base/outfile"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/gist"
	"slotbench/internal/text/human"
	"slotbench/internal/text/output"
)

// reportMode is the mode of a report's new files. They are private, since reports name keys.
const reportMode = 0o600

// outputFlags holds the flags of every command with a report.
type outputFlags struct {
	format  string
	folder  string
	formats []string
	name    string // begins the names of the files, so that none replaces an input such as keys.csv
}

// add adds the flags to a command whose report can have some tables besides its summary.
func (o *outputFlags) add(cmd *cobra.Command, tables ...string) {
	o.formats = output.WithTables(tables...)
	o.name = "analyze-" + cmd.Name()
	f := cmd.Flags()
	f.StringVar(&o.format, "format", output.Table, human.Enumerate(o.formats, "or"))
	cli.SetChoices(f, "format", o.formats...)
	f.StringVar(&o.folder, "out", "", "also write the report in every format into this `folder`")
	markOutput(f, "out", append(lists.Map(o.formats, o.fileName), o.name+gist.Extension)...)
}

// fileName returns the name of a format's file in the folder.
func (o *outputFlags) fileName(format string) string { return o.name + fileEnding(format) }

// validate checks the flags. It creates the folder, so that no scan is made in vain.
func (o *outputFlags) validate(f *faults) {
	if err := output.CheckFor("analyze", o.format, o.formats); err != nil {
		f.addf("--%w", err)
	}
	if o.folder == "" || f.err() != nil {
		return
	}
	if err := os.MkdirAll(o.folder, 0o755); err != nil {
		f.addf("--out: %w", err)
	}
}

// save writes a report into the folder, if there is one. It removes the tables of an
// earlier report that this one lacks.
func (o *outputFlags) save(r output.Report) error {
	if o.folder == "" {
		return nil
	}
	has := r.FilledFormats()
	var failed error
	for _, format := range o.formats {
		path := filepath.Join(o.folder, o.fileName(format))
		if format == output.Markdown {
			failed = cmp.Or(failed, o.saveMarkdown(r, path))
		} else if slices.Contains(has, format) {
			var text bytes.Buffer
			err := r.Write(&text, format, human.Style{Width: pageWidth})
			if err == nil {
				err = outfile.Write(path, text.Bytes(), reportMode)
			}
			failed = cmp.Or(failed, err)
		} else if err := os.Remove(path); !errors.Is(err, os.ErrNotExist) {
			failed = cmp.Or(failed, err)
		}
	}
	return cmp.Or(failed, o.saveGist(r))
}

// saveGist writes what loadgen report shows of a report. That has neither the inputs nor the code to make it again.
func (o *outputFlags) saveGist(r output.Report) error {
	text, err := gist.Of(r.Document(output.View{Medium: gist.Medium})).Encode()
	if err != nil {
		return err
	}
	return outfile.Write(filepath.Join(o.folder, o.name+gist.Extension), text, reportMode)
}

// saveMarkdown writes a report as Markdown with its charts beside it, and removes the
// charts of the Markdown that it replaces.
func (o *outputFlags) saveMarkdown(r output.Report, path string) error {
	earlier, _ := os.ReadFile(path) // usually there is none
	chart := regexp.MustCompile(`(?m)^!\[.*\]\((` + o.name + `-[a-z0-9-]+\.svg)\)$`)
	for _, link := range chart.FindAllStringSubmatch(string(earlier), -1) {
		_ = os.Remove(filepath.Join(o.folder, link[1])) // the user may have moved it
	}
	r.Name = o.name
	var text bytes.Buffer
	images, failed := r.WriteIllustrated(&text, o.name+"-")
	for _, image := range images {
		failed = cmp.Or(failed, outfile.Write(filepath.Join(o.folder, image.Name), image.Content, reportMode))
	}
	return cmp.Or(failed, outfile.Write(path, text.Bytes(), reportMode))
}

// fileEnding returns the end of the name of a format's file.
func fileEnding(format string) string {
	if table, ok := strings.CutPrefix(format, output.CSV+"-"); ok {
		return "-" + table + ".csv"
	}
	return "." + cmp.Or(map[string]string{output.Table: "txt", output.Markdown: "md"}[format], format)
}

// addDetails adds the flag --details to a command whose report may be taller than
// a screen.
func addDetails(f *pflag.FlagSet) {
	f.Bool("details", false, "show the whole report, even if it is taller than the terminal")
}

// wantsWhole reports whether the flags ask for more than fits on the screen.
func wantsWhole(f *pflag.FlagSet) bool {
	details, _ := f.GetBool("details") // false for a command without the flag
	return details || f.Changed("format") || f.Changed("top")
}

// listed returns how many rows a report's main table gets: top, but in the summary on a
// terminal at most brief for every 24 lines. The files of --out share that table, and need all.
func (p *program) listed(o outputFlags, top, brief int) int {
	const usualHeight = 24
	if !p.summarises(o) {
		return top
	}
	height := human.ScreenOf(p.stdout).Height
	return min(top, brief*max(height, usualHeight)/usualHeight)
}

// summarises reports whether a report is shortened to fit the screen.
func (p *program) summarises(o outputFlags) bool {
	return human.ScreenOf(p.stdout).Height > 0 && !p.whole && o.folder == ""
}

// fitsScreen reports whether a report and its notices fit the terminal.
func (p *program) fitsScreen(r report.Report) bool {
	style := human.ScreenOf(p.stdout)
	return p.complete(r).Document(output.View{Medium: human.OnTerminal, Style: style}).Fits(style)
}

// complete adds what the program has read to a report, and returns it in all formats.
func (p *program) complete(r report.Report) output.Report {
	h := r.Head()
	h.Source = cmp.Or(h.Source, report.SourceOf(p.inputs))
	h.Source.Filter = p.filter
	h.Notices = notice.Merge(p.notices, h.Notices)
	h.Inventory = append(h.Inventory, p.described...)
	p.described = nil
	h.Made = time.Now()
	h.Release = buildinfo.Version()
	all := report.Output(r)
	if p.passwordAdvice != "" {
		var text strings.Builder
		_ = all.Write(&text, output.Table, human.Style{}) // printing the report shows the error
		p.noteHints(text.String())
	}
	return all
}

// print writes a report as the flags say.
func (p *program) print(o outputFlags, r report.Report) error {
	style := human.ScreenOf(p.stdout)
	if p.whole {
		style = human.StyleOf(p.stdout)
	}
	all := p.complete(r)
	if o.format != output.Table { // the user may not look at the output
		p.sayNotices(r.Head().Notices.Serious()...)
	}
	p.notices = nil
	namesPage := o.folder != "" && style.Height > 1
	if namesPage {
		style.Height--
	}
	if err := errors.Join(o.save(all), all.Write(p.stdout, o.format, style)); err != nil {
		return fmt.Errorf("write the report: %w", err)
	}
	if namesPage {
		fmt.Fprintln(p.stdout, "Report:", human.Clean(filepath.Join(o.folder, o.name+".html")))
	}
	return nil
}

// say prints a message on standard error.
func (p *program) say(text string) {
	p.noteHints(text)
	fmt.Fprintln(p.stderr, "analyze:", text)
}

// saySentence is say for a text that lacks its full stop.
func (p *program) saySentence(text string) { p.say(text + ".") }

// sayNotices prints the notices on the inputs, and some more, on standard error.
func (p *program) sayNotices(more ...notice.Notice) {
	for _, line := range p.described {
		p.say(human.Clean(line))
	}
	p.described = nil
	for _, n := range notice.Merge(p.notices, more) {
		p.say(human.NoticeLine(n).Cleaned().Text)
	}
	p.notices = nil
}

// dropNotices forgets the notices of some kinds, which do not apply to a command.
func (p *program) dropNotices(kinds ...notice.Kind) {
	for _, k := range kinds {
		p.notices = p.notices.Where(func(n notice.Notice) bool { return n.Code != k.Code })
	}
}
