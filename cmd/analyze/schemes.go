package main

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"slotbench/internal/app/analyze/schemes"
	"slotbench/internal/keys/keyset"
)

const schemesExamples = `  # a million keys user:0, user:1, … on 12 nodes, then on 13
  analyze schemes

  # your own keys, when 3 nodes become 6, with rings of two sizes
  redis-cli --scan | analyze schemes - --nodes 3 --to 6 --virtual 100,1000
  analyze schemes dump.rdb --keys 5000000`

const schemesLong = `schemes distributes the same keys by modulo, rings of virtual nodes, rendezvous
hashing, jump hashing and hash slots. For each it reports the balance, how many
keys move when the cluster is scaled, how long a look-up takes on this machine
(including the hash of the key), and what a client must remember.

INPUT is as for analyze keys. Without one, --pattern generates the keys. Keys
are kept in memory; --keys limits how many are read. Hash slots use hash tags;
the other schemes hash the whole key.

Hash slots are redistributed by the rule of --cluster rebalance.`

// schemesOptions holds the flags of analyze schemes.
type schemesOptions struct {
	nodes, to int
	keys      int
	pattern   string
	virtual   []int
	timing    time.Duration
	output    outputFlags
	reading   readingOptions
}

// Upper bounds on flag values.
const (
	maxSchemeKeys  = 10_000_000
	maxSchemeNodes = 4096
	maxVirtual     = 100_000
	maxRingPoints  = 4_000_000
	maxTiming      = time.Minute
)

func newSchemes(p *program) *cobra.Command {
	o := &schemesOptions{}
	cmd := o.reading.readingCommand(&cobra.Command{
		Use:     "schemes [INPUT...]",
		Short:   "Compare hash slots with other ways of spreading keys",
		Long:    schemesLong,
		Example: schemesExamples,
	}, o.validate, func(ctx context.Context, inputs []string) error { return p.schemes(ctx, o, inputs) })
	f := cmd.Flags()
	f.IntVar(&o.nodes, "nodes", 12, "number of nodes")
	f.IntVar(&o.to, "to", 0, "number of nodes after scaling (default: one more)")
	f.IntVar(&o.keys, "keys", 1_000_000, "number of keys to generate, or to read at most")
	f.StringVar(&o.pattern, "pattern", "user:%d", "pattern of generated keys; %d is their number")
	f.IntSliceVar(&o.virtual, "virtual", []int{1, 100, 200, 1000}, "numbers of virtual nodes per node, for rings")
	f.DurationVar(&o.timing, "timing", 150*time.Millisecond, "how long to time the look-ups of each scheme")
	o.output.add(cmd)
	addDetails(f)
	return cmd
}

func (o *schemesOptions) validate(f *faults) {
	o.to = cmp.Or(o.to, o.nodes+1)
	if o.nodes < 1 || o.nodes > maxSchemeNodes || o.to < 1 || o.to > maxSchemeNodes {
		f.addf("--nodes %d, --to %d: want 1 to %d", o.nodes, o.to, maxSchemeNodes)
	}
	f.checkRange("--keys", o.keys, 1, maxSchemeKeys)
	if strings.Count(o.pattern, "%d") != 1 || strings.Count(o.pattern, "%") != 1 {
		f.addf("--pattern %q: want one %%d and no other %%", o.pattern)
	}
	for _, v := range o.virtual {
		if v < 1 || v > maxVirtual || v*max(o.nodes, o.to) > maxRingPoints {
			f.addf("--virtual %d: want 1 to %d, and at most %d points on a ring", v, maxVirtual, maxRingPoints)
		}
	}
	if o.timing <= 0 || o.timing > maxTiming {
		f.addf("--timing %v: want more than 0 and at most %v", o.timing, maxTiming)
	}
	o.output.validate(f)
}

func (p *program) schemes(ctx context.Context, o *schemesOptions, inputs []string) error {
	keys, mayBePart, err := p.keysFor(ctx, o, inputs)
	if len(keys) == 0 {
		return cmp.Or(err, errors.New("there are no keys"))
	}
	r, failure := schemes.Compare(ctx, keys, &schemes.Options{Nodes: o.nodes, To: o.to, Virtual: o.virtual, Timing: o.timing, MayBePart: mayBePart})
	if failure != nil {
		return failure
	}
	if len(inputs) == 0 {
		r.Source.Target = "generated keys " + o.pattern
	}
	return errors.Join(err, p.print(o.output, r))
}

// errEnough stops the reading when there are enough keys.
var errEnough = errors.New("enough keys were read")

// keysFor generates the keys, or reads them from the inputs. If it returns keys
// and an error, not all keys were read.
func (p *program) keysFor(ctx context.Context, o *schemesOptions, inputs []string) (keys [][]byte, mayBePart bool, err error) {
	if len(inputs) == 0 {
		for i := range o.keys {
			if ctx.Err() != nil {
				return nil, false, context.Cause(ctx)
			}
			keys = append(keys, []byte(strings.Replace(o.pattern, "%d", strconv.Itoa(i), 1)))
		}
		return keys, false, nil
	}
	ctx, enough := context.WithCancelCause(ctx)
	defer enough(nil)
	o.reading.threads = 1 // so that --keys takes the same keys each time
	visit := func(k *keyset.Key) {
		switch {
		case k.Count == 0: // an operation on a key that was already counted
		case len(keys) < o.keys:
			keys = append(keys, slices.Clone(k.Text))
		default:
			enough(errEnough)
		}
	}
	summary, err := p.readWith(ctx, &o.reading, inputs, serialized(visit), nil)
	if errors.Is(context.Cause(ctx), errEnough) {
		err = nil
	}
	return keys, summary == nil || !summary.IsStandalone(), err
}
