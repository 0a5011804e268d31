package costs

import (
	"encoding/json"
	"slices"
)

// UnmarshalJSON reads a row. Those that moved slots, but have no Strategy, were stored when
// only raft moved slots atomically.
func (r *OperatorTask) UnmarshalJSON(text []byte) error {
	type plain OperatorTask
	if err := json.Unmarshal(text, (*plain)(r)); err != nil {
		return err
	}
	if r.Strategy == "" && slices.Contains([]string{AddNode, RemoveNode, MoveSlots}, r.Task) {
		r.Strategy = "key-by-key"
		if r.Control == "raft" {
			r.Strategy = "atomic"
		}
	}
	return nil
}

// IncludesWait reports whether Seconds includes the fixed time for which nodes
// were kept down, as it does in rows that were stored without KeptDown.
func (r *OperatorTask) IncludesWait() bool {
	return r.KeptDown == 0 && (r.Task == LoseNode || r.Task == RestartNodes)
}
