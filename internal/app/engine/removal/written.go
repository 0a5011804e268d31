package removal

import (
	"math"
	"slices"

	"slotbench/internal/load/request"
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
// That holds in a preload too, whose batches have the keys of one stream.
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

// origins returns the origins of all written keys. standalone is as in streamspec.Spec.
// w may be nil.
func (w *Written) origins(workload *workloads.Workload, standalone bool) (all []origin) {
	if w == nil {
		return nil
	}
	preloads, streams := w.Sums()
	prefix := workload.Reach().Prefix
	for part, until := range preloads {
		if until == 0 {
			continue
		}
		if workload.Preloaded() == workload.Keys() {
			all = append(all, &numberedKeys{workload: workload, n: int64(part), step: int64(w.Preloaders), end: int64(until)})
			continue
		}
		every := &regenerator{source: workload.Preload(part, w.Preloaders), until: until, prefix: prefix}
		every.expected = math.Ceil(float64(until) / float64(w.Preloaders)) // the streams take the numbers in turn
		for i := range every.counts {
			every.counts[i] = true
		}
		all = append(all, every)
	}
	adds := addingOps(workload)
	if !slices.Contains(adds[:], true) {
		return all
	}
	share, _ := AddedByRequest(workload)
	stream := workload.Stream
	if standalone {
		stream = workload.StandaloneStream
	}
	for i, until := range streams {
		if until > 0 {
			all = append(all, &regenerator{source: stream(i), until: until, expected: float64(until) * share, prefix: prefix, counts: adds})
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

// MostKeys returns how many different keys a workload may write, which may be infinite.
func MostKeys(w *workloads.Workload) float64 {
	if reach := w.Reach(); reach.Names != nil {
		return float64(reach.NameCount)
	}
	if w.HasCommands() || slices.ContainsFunc(w.Ops(), func(op workloads.Operation) bool { return op.Insert || op.OtherKeys }) {
		return math.Inf(1)
	}
	return float64(w.Keys())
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
