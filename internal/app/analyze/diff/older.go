package diff

import (
	"encoding/json"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
)

// version1 holds the fields that only a Report of version 1 has. Such a report may lack its Notices and its Trend.
type version1 struct {
	InputDoubts []keyset.StoredNotice `json:"input_doubts"`
	Doubts      []string              `json:"doubts"` // the texts of the notices that compare the inputs
	// ByUsedMemory is in reports of 0.15.0 and earlier whose sizes exceeded used_memory. Their Trend follows it.
	ByUsedMemory *struct {
		Growth float64 `json:"growth"`
	} `json:"by_used_memory"`
}

// convert completes a report that was decoded from a text of version 1, as far as Extend needs it.
func (r *Report) convert(text []byte) error {
	var old version1
	if err := json.Unmarshal(text, &old); err != nil {
		return err
	}
	if old.ByUsedMemory != nil {
		r.Growth = old.ByUsedMemory.Growth
	}
	r.Notices = lists.Map(old.InputDoubts, keyset.StoredNotice.Notice)
	for _, text := range old.Doubts {
		r.Notices.Add(comparing[0].New(text)) // a doubt has no code, and Extend treats all of these kinds alike
	}
	return nil
}
