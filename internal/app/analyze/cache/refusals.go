package cache

import (
	"fmt"

	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
)

// Refusals holds the signs that the recorded servers were full, and refused writes. MONITOR does
// not show a refused command. The log then has misses without fills, which the model takes for
// keys that nobody writes, at every size. It even predicts the recorded servers correctly.
type Refusals struct {
	// Writes counts the OOM errors during the traffic. It is 0 if they were not counted.
	Writes int64  `json:"oom_errors,omitempty"`
	Policy string `json:"maxmemory_policy"`
}

// lacksWrites reports whether the log may lack so many writes that the hit ratios change.
func (r *Report) lacksWrites() bool {
	f := r.Refusals
	return f != nil && (f.Writes == 0 || float64(f.Writes) >= notableMisses*float64(r.Traffic.Reads))
}

func (r *Report) noticesOfRefusals() notice.List {
	if !r.lacksWrites() {
		return nil
	}
	policy := human.Clean(r.Refusals.Policy)
	what := fmt.Sprintf("is full or nearly so, and cannot evict with %s, so it may have refused writes (OOM)", policy)
	if n := r.Refusals.Writes; n > 0 {
		what = fmt.Sprintf("was full, and refused %s (OOM) with %s", human.Counted(n, "write"), policy)
	}
	return notice.List{RefusedWrites.New("The recorded server " + what + ". MONITOR does not show refused commands, " +
		"so the hit ratios are unconfirmed: more memory, or a policy that evicts, may give far more. " +
		"Record again while the server accepts writes.")}
}
