package nodes

import (
	"context"
	"slices"
	"time"

	"slotbench/targets"
)

// The reference server serves other commands during a MIGRATE. Unless the caller sets a
// limit, the number of keys is adjusted so that a MIGRATE takes about batchBudget there.
// With batches of that size, the gap between commands is negligible.
const (
	batchBudget    = 20 * time.Millisecond
	maxBudgetBatch = 1000 // largest number of keys that a server reads and copies at once
)

// Redis and Valkey serve no other command during a MIGRATE. With Migration.MaxBlock, a
// batch is limited by its work: its bytes, and keyWork for each key.
const (
	keyWork   = 512       // a key takes about as long as this many bytes of a value
	leastWork = 16 << 10  // about 25 small keys, which take little longer than one
	longWork  = 48 << 10  // a collection of this size takes about a millisecond
	mostWork  = 256 << 10 // bounds the harm when cheap values are followed by costly ones
)

// batching holds the size of the next MIGRATE of one source.
type batching struct {
	keys   int
	adapts bool // the number of keys may be adapted

	maxBlock time.Duration // 0: the work is not limited
	work     int64
	fastest  time.Duration // of all MIGRATEs: what the network takes, and no smaller batch saves
}

// batchingOf returns the batching of a source.
func (m *mover) batchingOf(ctx context.Context, source int) *batching {
	if m.batches[source] == nil {
		m.batches[source] = &batching{
			keys:     m.how.Batch,
			adapts:   m.freeBatches && m.nodes[source].servesDuringMigrate(ctx),
			maxBlock: m.how.MaxBlock,
			work:     leastWork,
		}
	}
	return m.batches[source]
}

// leavesBatchesFree reports whether nothing in how depends on the size of a MIGRATE.
func leavesBatchesFree(how targets.Migration) bool {
	return how.Batch <= 0 && how.BatchBytes <= 0 && how.Pace == nil && how.MaxBlock <= 0
}

// servesDuringMigrate reports whether a node serves other commands during a
// MIGRATE.
func (n node) servesDuringMigrate(ctx context.Context) bool {
	info, err := n.info(ctx)
	return err == nil && info.Traits().ServesDuringMigrate
}

// learn adapts the number of keys to the duration of the last MIGRATE. It
// limits the growth, because the first keys may not be typical.
func (b *batching) learn(keys int, took time.Duration) {
	const growth = 4
	if !b.adapts || keys == 0 || took <= 0 {
		return
	}
	fitting := int(int64(keys) * int64(batchBudget) / int64(took))
	b.keys = max(1, min(fitting, growth*keys, maxBudgetBatch))
}

// learnWork adapts the limit of the work to the duration of the last MIGRATE. It changes by
// a quarter at most, since a single duration may be somebody else's stall.
func (b *batching) learnWork(work int64, took time.Duration) {
	if b.fastest == 0 || took < b.fastest {
		b.fastest = took
	}
	switch {
	case work < b.work/2: // the rest of a slot says little about a full batch
	case took-b.fastest > b.maxBlock:
		b.work = max(b.work*3/4, leastWork)
	default:
		b.work = min(b.work*9/8, mostWork)
	}
}

// fitting returns how many keys with the given sizes one MIGRATE may move, but at least
// one. A maxBytes of 0 sets no limit.
func (b *batching) fitting(sizes []int64, maxBytes int64) int {
	bytes := int64(0)
	for i, size := range sizes {
		bytes += size
		if (maxBytes > 0 && bytes > maxBytes) || (b.maxBlock > 0 && workOf(i+1, bytes) > b.work) {
			return max(1, i)
		}
	}
	return len(sizes)
}

func workOf(keys int, bytes int64) int64 { return int64(keys)*keyWork + bytes }

// sizeListed sets the sizes of a slot's listed keys, as exactly as the limits need them.
func (m *mover) sizeListed(ctx context.Context, from node, to *intake, p *movingSlot) (err error) {
	b := m.batchingOf(ctx, p.From)
	bytes := m.bytes[p.Slot]
	exact := m.how.BatchBytes > 0 || to.limited()
	switch {
	case !exact && b.maxBlock <= 0:
		p.sizes = make([]int64, len(p.listed))
	case !exact && p.keys == 0 && len(p.listed) < b.keys && bytes > 0 && bytes <= b.work: // no key of this slot is large
		p.sizes = slices.Repeat([]int64{bytes / int64(len(p.listed))}, len(p.listed))
	default:
		p.sizes, err = from.keySizes(ctx, p.listed)
	}
	return err
}

// takeBatch makes as many of a slot's listed keys its batch as one MIGRATE may move, and
// returns their size. It waits as long as the share of time and m.how.Pace require.
func (m *mover) takeBatch(ctx context.Context, from node, to *intake, p *movingSlot) (bytes int64, err error) {
	if err := m.rest(ctx); err != nil {
		return 0, err
	}
	if len(p.sizes) == 0 || to.limited() { // the room depends on present sizes
		if err := m.sizeListed(ctx, from, to, p); err != nil {
			return 0, err
		}
	}
	sizes := p.sizes[:m.batchingOf(ctx, p.From).fitting(p.sizes, m.how.BatchBytes)]
	if m.how.Pace != nil {
		sizes = sizes[:to.fitting(sizes)]
		if err := m.how.Pace(ctx, sum(sizes)); err != nil {
			return 0, err
		}
	}
	if err := to.refresh(ctx); err != nil { // clients may have filled it during the wait
		return 0, err
	}
	keys := to.fitting(sizes)
	p.batch = p.listed[:keys]
	p.listed = p.listed[keys:]
	p.sizes = p.sizes[keys:]
	if to.limited() { // so few are measured again
		p.listed = p.listed[:min(len(p.listed), 2*keys)]
		p.sizes = p.sizes[:len(p.listed)]
	}
	bytes = sum(sizes[:keys])
	return bytes, to.admit(bytes)
}

// destinationPart is how much of a lane's time its destination is taken to work. The source
// is blocked throughout, but the destination not while the source encodes and deletes keys.
const destinationPart = 2. / 3

// rest keeps the moves within their share of the time of each source, and of the
// destination that the lanes have in common.
func (m *mover) rest(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return meterOf(ctx).rest(ctx, m.how.Share/max(1, destinationPart*float64(m.crew.working.Load())))
}
