package preflight

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/fanout"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/keyspace"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/human"
	"slotbench/targets"
	"slotbench/targets/admin"
	"slotbench/workloads"
)

// The largest numbers of keys that are asked for, in each stage of the preload.
const (
	keptSamples  = 500 // to judge the kept keys
	quickSamples = 50  // to find their prefix
)

// keptSample compares some keys on a target with what the preload would write.
type keptSample struct {
	Asked  int
	Found  []string
	OfLoad bool // there is no preload, so the keys are those that the load reads
	// HeldBytes is the size of the strings among the found keys, and WantedBytes
	// that of the values which the preload would give them.
	HeldBytes, WantedBytes int64
}

// sampleKept asks for keys from all over a workload's preload, or else for some that its load
// reads. It only reads.
func sampleKept(ctx context.Context, access targets.Access, t *slot.Topology, w *workloads.Workload, samples int64, throttle *redisclient.Throttle) (s keptSample, err error) {
	nodes := NewSender(ctx, access, t, redisclient.DefaultTimeout)
	defer nodes.Close()
	var r request.Request
	sources := spreadOver(w, samples)
	if s.OfLoad = len(sources) == 0; s.OfLoad {
		sources = slices.Repeat([]request.Source{w.Stream(0)}, int(samples))
	}
	type question struct {
		key            string
		exists, length *redisclient.Reply
		wantedBytes    int
	}
	var questions []question
	batches := make([]redisclient.Batch, len(nodes.clients))
	for _, source := range sources {
		if !source.Next(&r) || r.KeyLen == 0 || r.Write == s.OfLoad {
			continue
		}
		batch := &batches[nodes.owner(r.Key())]
		q := question{key: string(r.Key())}
		q.exists = batch.Add("EXISTS", q.key)
		if words := resp.SplitCommands(r.Frame)[0]; string(words[0]) == "SET" {
			q.length = batch.Add("STRLEN", q.key)
			q.wantedBytes = len(words[2])
		}
		questions = append(questions, q)
	}
	err = fanout.Each(ctx, batches, fanout.NoTimeout, func(ctx context.Context, i int, batch redisclient.Batch) error {
		return redisclient.Throttled(nodes.clients[i], throttle).Send(ctx, batch)
	})
	for _, q := range questions {
		exists, refused := q.exists.Int64()
		if err := cmp.Or(err, refused); err != nil {
			return s, fmt.Errorf("EXISTS: %w", err)
		}
		s.Asked++
		if exists > 0 {
			s.Found = append(s.Found, q.key)
		}
		if q.length == nil {
			continue
		}
		if size, err := q.length.Int64(); err == nil && size > 0 {
			s.HeldBytes += size
			s.WantedBytes += int64(q.wantedBytes)
		}
	}
	return s, nil
}

// spreadOver returns sources whose first requests are spread evenly over the preload.
func spreadOver(w *workloads.Workload, most int64) (all []request.Source) {
	spread := func(parts int64, source func(part int) request.Source) {
		samples := min(parts, most)
		for i := range samples {
			all = append(all, source(int(i*parts/samples)))
		}
	}
	if w.Preloaded() > 0 {
		spread(w.Keys(), func(part int) request.Source { return w.Preload(part, int(w.Keys())) })
	}
	for i, stage := range w.PreloadStages() {
		spread(stage.Parts, func(part int) request.Source { return w.Stage(i, part, int(stage.Parts)) })
	}
	return all
}

// HoldsKept reports whether a target shows any key of a workload, or of its prefix if the
// workload names none. An error counts as no key; the checks of the run will report it.
func HoldsKept(ctx context.Context, cluster targets.Cluster, w *workloads.Workload, throttle *redisclient.Throttle) bool {
	t, err := cluster.Topology(ctx)
	if err != nil {
		return false
	}
	sample, _ := sampleKept(ctx, cluster.Access(), t, w, quickSamples, throttle)
	return len(sample.Found) > 0 || (sample.Asked == 0 && KeptPrefix(ctx, cluster) == w.Reach().Prefix)
}

// prefixLooks is the number of keys among which KeptPrefix looks.
const prefixLooks = "1000"

// KeptPrefix returns the prefix of keys that an earlier run has left on a target, if
// one page of SCAN on one node finds any. Otherwise it returns "".
func KeptPrefix(ctx context.Context, cluster targets.Cluster) string {
	// An error does not matter, since the result is only a hint.
	page, _ := cluster.Command(ctx, 0, "SCAN", "0", "MATCH", keyspace.Beginning(admin.RunsPrefix), "COUNT", prefixLooks)
	for key := range strings.SplitSeq(page, "\n") {
		if prefix := admin.RunPrefix([]byte(key)); prefix != "" && !admin.IsLock([]byte(key)) {
			return human.Clean(prefix)
		}
	}
	return ""
}
