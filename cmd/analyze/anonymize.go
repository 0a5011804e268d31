package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/app/analyze/anonymize"
	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/load/recording"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/human"
)

const anonymizeExamples = `  # keys that you can share; without --secret the mapping cannot be reproduced
  redis-cli --scan | analyze anonymize - > shareable.txt

  # with a secret from a file, the same keys always get the same text
  analyze anonymize dump.rdb --secret-file secret.txt > shareable.csv
  analyze keys shareable.csv --by bytes`

const anonymizeLong = `anonymize replaces the text of keys and keeps what analyze looks at: slots (all
16 bits of each key's CRC, so histograms are equal for every number of slots),
delimiters, the kind of each piece (number, name, date, time, IPv4 address,
hexadecimal number, UUID, random text), and which names and hash tags are equal.
Every piece changes, and different keys stay different. INPUT is as for analyze
keys, except logs of operations and slot statistics.

Six digits in the hashed part (the hash tag, or the whole key) keep a key in its
slot. They overwrite the end of an identifier of 22 bytes or more, such as a
UUID. Without one, the key grows: user:17 becomes qwer:83407719, and user:ann
becomes qwer:zkd:407719. So equal numbers stay equal only up to those digits. A
key that a spreadsheet would take for a formula gets a leading _.

Key lines become key lines. Inputs with more information become CSV: key, bytes,
ops, type, encoding, num_elements, ttl (for an RDB file, the longest of its
class). The order is that of the input. anonymize needs one pass and constant
memory.

--secret selects the permutation that replaces the text. It cannot be reversed
without the secret, but the result still reveals some things:
  - lengths, delimiters, slots, sizes, operations, types, times to live, which
    pieces are equal, and the number of keys of each kind;
  - the CRC16 of the hashed part as a whole. Somebody who guesses the rest of a
    key can narrow down its number, date or address: one in 65,536 fits. Do not
    share keyspaces whose keys can be guessed and must stay secret;
  - a piece may become another that is also in use, because pieces are permuted.

Exit status: as for analyze keys.`

type anonymizeOptions struct {
	reading            readingOptions
	secret, secretFile string
	format             string
	secretFlag         *pflag.Flag
}

func newAnonymize(p *program) *cobra.Command {
	o := &anonymizeOptions{}
	cmd := o.reading.readingCommand(&cobra.Command{
		Use: "anonymize INPUT...", Short: "Replace the text of keys; slots and patterns stay",
		Long: anonymizeLong, Example: anonymizeExamples, Args: requireInput,
	}, o.validate, func(ctx context.Context, inputs []string) error { return p.anonymize(ctx, o, inputs) })
	flags := cmd.Flags()
	_ = flags.MarkHidden("threads") // the output keeps the order of the keys, which needs a single thread
	flags.StringVar(&o.secret, "secret", "", "secret that determines the new text (default: a random one)")
	o.secretFlag = flags.Lookup("secret")
	flags.StringVar(&o.secretFile, "secret-file", "", "file with the secret")
	flags.StringVar(&o.format, "format", "auto", "format of the output: lines, csv, or auto (lines if the input has only keys)")
	cli.SetChoices(flags, "format", "lines", "csv", "auto")
	return cmd
}

// maxSecretBytes limits how much of the secret file is read.
const maxSecretBytes = 1 << 16

func (o *anonymizeOptions) validate(f *faults) {
	o.reading.threads = 1
	o.reading.lengths = true
	if o.format != "auto" && o.format != "lines" && o.format != "csv" {
		f.addf("--format %q: want lines, csv or auto", o.format)
	}
	switch {
	case o.secretFile != "" && o.secret != "":
		f.addf("--secret cannot be combined with --secret-file")
	case o.secretFile != "":
		text, err := readFileStart(o.secretFile, maxSecretBytes)
		o.secret = strings.TrimSpace(string(text))
		if err != nil {
			f.addf("--secret-file: %w", err)
		} else if o.secret == "" {
			f.addf("--secret-file %s: want a file with a secret in it", o.secretFile)
		}
	case o.secret == "" && o.secretFlag.Changed:
		f.addf("--secret: want some text")
	case o.secret == "":
		o.secret = rand.Text()
	}
}

func (p *program) anonymize(ctx context.Context, o *anonymizeOptions, inputs []string) error {
	inputs, err := p.expandRecordings(inputs, (*recording.Recording).Dumps)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	d := anonymize.NewWriter(o.secret, o.format, human.IsTerminal(p.stdout))
	out := report.NewStream(p.stdout, report.StreamOptions{Begin: d.Begin, NewFormatter: d.NewFormatter, Failed: cancel})
	s, err := p.readWith(ctx, &o.reading, inputs, func() func(*keyset.Key) {
		add := out.Visit()
		return func(k *keyset.Key) {
			if k.Logged {
				cancel(errLog)
			} else {
				add(k)
			}
		}
	}, nil)
	if failure := out.Close(); failure != nil {
		return fmt.Errorf("write the keys: %w", failure)
	}
	if errors.Is(context.Cause(ctx), errLog) {
		return errLog
	}
	if s != nil {
		d.PrintLeaks(p.stderr)
	}
	return err
}

var errLog = errors.New("the input is a log of operations; anonymize takes keys: RDB files, key lines, CSV, JSON or running servers")
