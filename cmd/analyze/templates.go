package main

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"slotbench/internal/app/analyze/templates"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/cli"
)

const templatesExamples = `  # how are keys named, and which names take the memory?
  analyze templates dump.rdb --by bytes

  # the most requested keys
  timeout 60 redis-cli monitor | analyze templates - --by ops

  # all key patterns, for a script
  redis-cli --scan | analyze templates - --top 0 --format json`

const templatesLong = `templates reports how keys are named. It splits keys at their delimiters, and
groups those that differ only in numbers, identifiers, dates and names under one
key pattern, such as cart:{<uuid>}:items. INPUT is as for analyze keys, except
slot statistics.

Wildcards are <int>, <epoch> (seconds or milliseconds from 2001 to 2036),
<date>, <hexN> (N digits; <hex> if the length varies), <uuid>, <base64>,
<email>, <bytes>, <rest> (everything after 24 tokens) and <word>. A <word>
stands for names at a position that had more than 24 different ones (512 at the
beginning of a key); rarer words stay as they are. Random text that contains a
delimiter by chance is grouped with other text of its kind.

"slots" is the largest number of the 16,384 slots that a key pattern can reach.
CRC16 is linear, so keys of one length that differ in r bits reach 2^r slots.

If the inputs have times to live, the report shows how many keys and bytes of
each key pattern never expire, and when the others expire.

templates needs one pass and bounded memory: it distinguishes at most 32,768
positions in names, and counts the rest as <other>. Keys that occur twice count
twice. Keys that a log of operations deletes are counted; those that an
append-only file deletes are not.
` + filterHelp + `

Exit status: as for analyze keys.`

type templatesOptions struct {
	reading readingOptions
	by      string
	output  outputFlags
	top     int
	measure keyset.Measure
}

func newTemplates(p *program) *cobra.Command {
	o := &templatesOptions{}
	cmd := o.reading.readingCommand(&cobra.Command{
		Use:     "templates INPUT...",
		Short:   "List the key patterns in detail: ids, lengths, sizes and TTLs",
		Long:    templatesLong,
		Example: templatesExamples,
		Args:    requireInput,
	}, o.validate, func(ctx context.Context, inputs []string) error { return p.templates(ctx, o, inputs) })
	flags := cmd.Flags()
	flags.StringVar(&o.by, "by", "keys", "rank key patterns by keys, bytes or ops")
	cli.SetChoices(flags, "by", "keys", "bytes", "ops")
	flags.IntVar(&o.top, "top", 30, "number of key patterns to list; 0: all")
	o.reading.addMonitor(flags)
	o.output.add(cmd, "ttls", "names")
	addDetails(flags)
	return cmd
}

func (o *templatesOptions) validate(f *faults) {
	var err error
	if o.measure, err = keyset.ParseMeasure(o.by); err != nil {
		f.addf("--by: %w", err)
	}
	f.checkRange("--top", o.top, 0, maxTop)
	o.output.validate(f)
}

func (p *program) templates(ctx context.Context, o *templatesOptions, inputs []string) error {
	o.reading.byOps = o.measure == keyset.Ops
	m := &templates.Miners{}
	s, err := p.readWith(ctx, &o.reading, inputs, m.Visit, m.VisitPart)
	if s == nil {
		return err
	}
	if missing := missingMeasure(o.measure, s); missing != nil {
		return errors.Join(err, missing)
	}
	r := templates.NewReport(s, m.Templates(), o.measure, p.listed(o.output, o.top, 15))
	return errors.Join(err, p.print(o.output, r))
}
