package assess

import (
	"cmp"

	"slotbench/internal/base/notice"
	"slotbench/results"
)

var skewSynonyms = []string{"imbalance", "slot-skew"}

func opsSkew(r *results.Record) (float64, bool)  { return skew(&r.Skew.Ops) }
func keysSkew(r *results.Record) (float64, bool) { return skew(&r.Skew.Keys) }
func skewAfter(r *results.Record) (float64, bool) {
	return skew(cmp.Or(r.Skew.OpsAfter, &results.NodeSkew{}))
}

func skew(s *results.NodeSkew) (float64, bool) {
	return s.MaxOverMean, s.Nodes > 1 && s.MaxOverMean > 0
}

func threadSkew(r *results.Record) (float64, bool) {
	if r.Skew.Threads == nil {
		return 0, false
	}
	return r.Skew.Threads.MaxOverMean, r.Skew.Threads.MaxOverMean > 0
}

var prefixMovesThreads = notice.Define("prefix_moves_threads", unlisted)

// judgeThreadSkew doubts the thread skew of keys with a prefix. The prefix keeps their slots, but
// threads have another hash function.
func judgeThreadSkew(rec *results.Record) []finding {
	if rec.Skew.Threads == nil || rec.Config.KeyPrefix == "" {
		return nil
	}
	n := prefixMovesThreads.New("the run's prefix moves keys to other threads; --keep --key-prefix= leaves it out")
	return []finding{{Notice: n, cause: ByMethod, leaves: voids.on("skew.threads")}}
}
