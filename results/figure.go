package results

// Figure is a result of a run, with the range in which the target's true value lies.
type Figure struct {
	Metric string   `json:"metric"` // as in gates
	Unit   string   `json:"unit"`
	Kind   string   `json:"kind"` // measured, at least, at most, chosen or unknown
	Value  float64  `json:"value"`
	Low    float64  `json:"low"`
	High   *float64 `json:"high"`  // null: it has no upper bound
	Codes  []string `json:"codes"` // of what widened the range
}
