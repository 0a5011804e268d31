package removal

import (
	"math"
	"slices"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/resp"
	"slotbench/workloads"
)

// Written records how many requests of each stream were sent, so that the run
// can later remove the keys that it wrote. A stream depends only on the seed.
// If the run generates the same requests again, it finds exactly the keys that
// it wrote.
type Written struct {
	Preloaders int // number of streams in the preload
	shards     []writtenShard
}

// writtenShard holds, for each stream, the highest sequence number that one
// worker has sent. 0 means that the worker sent nothing from this stream.
type writtenShard struct {
	preloads, streams []uint64
	_                 [80]byte // keeps the workers' numbers on separate cache lines
}

// NewWritten returns a record for the given number of workers, and of streams in
// the preload.
func NewWritten(workers, preloaders int) *Written {
	return &Written{preloaders, make([]writtenShard, workers)}
}

// Record stores the sequence number of a request, if the request was written to
// a connection.
func (w *Written) Record(worker int, r *request.Request) {
	if r.Written == 0 || r.Stream == request.FillStream { // a fill writes a key that the preload has already written
		return
	}
	shard := &w.shards[worker]
	sent, i := &shard.streams, int(r.Stream)
	if r.Stream == request.PreloadStream { // these sequence numbers count keys; the preload's streams take the keys in turn
		sent = &shard.preloads
		i = int((r.Seq - 1) % uint64(w.Preloaders))
	}
	if i >= len(*sent) {
		*sent = append(*sent, make([]uint64, i+1-len(*sent))...)
	}
	(*sent)[i] = max((*sent)[i], r.Seq)
}

// RecordBatch records the last request of a batch, which has its highest sequence number.
// A preload makes no batches.
func (w *Written) RecordBatch(worker int, b *request.Batch) {
	if n := len(b.Items); n > 0 {
		w.Record(worker, b.Request(n-1))
	}
}

// AddReport adds the sequence numbers that an agent has sent. The agent counts
// as a worker.
func (w *Written) AddReport(agent int, preloads, streams []uint64) {
	shard := &w.shards[agent]
	joinHighest(&shard.preloads, preloads)
	joinHighest(&shard.streams, streams)
}

// joinHighest sets *all to the element-wise maximum of *all and own.
func joinHighest(all *[]uint64, own []uint64) {
	*all = append(*all, make([]uint64, max(0, len(own)-len(*all)))...)
	for i, seq := range own {
		(*all)[i] = max((*all)[i], seq)
	}
}

// Sums returns, for each stream, the highest sequence number that any worker
// sent. Call it only after all workers have stopped recording.
func (w *Written) Sums() (preloads, streams []uint64) {
	for i := range w.shards {
		joinHighest(&preloads, w.shards[i].preloads)
		joinHighest(&streams, w.shards[i].streams)
	}
	return preloads, streams
}

// regenerator generates the requests of a stream again, up to the last one that
// was sent.
type regenerator struct {
	source request.Source
	made   uint64 // sequence number of the request that was generated last
	until  uint64
	writes float64              // about so many of the requests write keys that it collects
	prefix string               // a key without it is not the run's
	counts [request.MaxOps]bool // for each operation, whether to collect the keys that it writes
}

// regenerators returns the regenerators that find all written keys.
// standalone is as in streamspec.Spec.
func (w *Written) regenerators(workload *workloads.Workload, standalone bool) []regenerator {
	if w == nil {
		return nil
	}
	var all []regenerator
	preloads, streams := w.Sums()
	every := regenerator{prefix: workload.Reach().Prefix}
	for i := range every.counts {
		every.counts[i] = true
	}
	for part, until := range preloads {
		if until > 0 {
			every.source = workload.Preload(part, w.Preloaders)
			every.until = until
			every.writes = math.Ceil(float64(until) / float64(w.Preloaders)) // the streams take the numbers in turn
			all = append(all, every)
		}
	}
	added := every
	added.counts = addingOps(workload)
	if !slices.Contains(added.counts[:], true) {
		return all
	}
	share, _ := AddedByRequest(workload)
	stream := workload.Stream
	if standalone {
		stream = workload.StandaloneStream
	}
	for i, until := range streams {
		if until > 0 {
			added.source = stream(i)
			added.until = until
			added.writes = float64(until) * share
			all = append(all, added)
		}
	}
	return all
}

// addingOps reports for each operation whether its writes may add keys. If the preload has written
// every key of the workload and nothing inserts, these can only be keys outside the families. With
// inserts, any write may add a key: one of the latest, say, that no stream has inserted yet.
func addingOps(w *workloads.Workload) (adds [request.MaxOps]bool) {
	inserts := slices.ContainsFunc(w.Ops(), func(op workloads.Operation) bool { return op.Insert })
	for i, op := range w.Ops() {
		adds[i] = op.OtherKeys || inserts || w.Preloaded() != w.Keys()
	}
	return adds
}

// AddedByRequest returns the share of a load's requests that may add keys to those of the preload,
// and the most keys that a request adds on average.
func AddedByRequest(w *workloads.Workload) (share, keys float64) {
	adds := addingOps(w)
	for i, op := range w.Ops() {
		if op.Write && adds[i] {
			share += op.Weight
			keys += op.Weight * float64(max(1, op.Keys))
		}
	}
	return share, keys
}

// next generates the next request. The result ok is false once every request
// that the run sent has been regenerated. wroteKeys reports whether the
// request wrote keys that should be collected.
func (w *regenerator) next(r *request.Request) (ok, wroteKeys bool) {
	if w.made >= w.until || !w.source.Next(r) || r.Seq > w.until {
		return false, false
	}
	w.made = r.Seq
	return true, r.Write && w.counts[r.Op]
}

// keyFinder finds the keys that requests write.
type keyFinder struct {
	reader resp.CommandReader
	words  [][]byte
	keys   []keyspec.Key
}

// appendWritten appends the keys that may exist because the request was sent.
func (f *keyFinder) appendWritten(dst []string, r *request.Request) []string {
	for rest := r.Frame; len(rest) > 0; {
		words, size, err := f.reader.Next(rest, f.words[:0])
		if err != nil || size == 0 || len(words) == 0 {
			break
		}
		f.words, rest = words, rest[size:]
		command := keyspec.Find(words)
		if command == nil { // this may be a module's command; assume that it writes the request's key
			dst = append(dst, string(r.Key()))
			continue
		}
		f.keys, _ = command.Keys(f.keys[:0], words) // the keys of an invalid command do not matter, since the server rejected it
		for _, key := range f.keys {
			if key.Effect.Has(keyspec.Writes) && !key.Effect.Has(keyspec.Removes) {
				dst = append(dst, string(words[key.Arg]))
			}
		}
	}
	return dst
}

// receivedKeys returns the keys of the Redis streams for which the run created
// consumer groups. Creating a group also creates the stream if it is missing.
func receivedKeys(w *workloads.Workload) (keys []string) {
	for _, reception := range w.Receptions() {
		if reception.Command == request.ReadGroup {
			keys = append(keys, slices.Concat(reception.Receivers...)...)
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}
