package trend

import (
	"fmt"
	"math"
	"strings"

	"slotbench/results/tables"
)

// benchmark is an entry of github-action-benchmark's custom formats.
type benchmark struct {
	Name  string  `json:"name"`
	Unit  string  `json:"unit"`
	Value float64 `json:"value"`
	Range string  `json:"range,omitempty"`
	Extra string  `json:"extra"`
}

// noResults is the name of the entry that replaces an empty list, on which the action
// fails. Its value is always 0, so it never raises an alert.
const noResults = "usable results"

// benchmarks returns the list for a format of github-action-benchmark. It is never empty.
func (h *History) benchmarks(format string) []benchmark {
	all, omissions := h.lastNightsMetrics(format)
	if len(all) == 0 {
		return []benchmark{{Name: noResults, Unit: "count", Extra: strings.Join(omissions, "\n")}}
	}
	return all
}

// lastNightsMetrics returns the usable values of the last night that belong in a format,
// and says what it leaves out.
func (h *History) lastNightsMetrics(format string) (all []benchmark, omissions []string) {
	for _, s := range h.Series {
		if h.Series[0].newest().Started.Sub(s.newest().Started) >= lastNight {
			continue
		}
		for _, mh := range s.Metrics {
			if mh.Higher != (format == FormatBigger) {
				continue
			}
			b := benchmark{Name: s.Name + ": " + mh.Metric, Unit: string(mh.Unit), Value: mh.median(s.newestBatch())}
			if why := mh.whyNoMedian(s.newestBatch()); why != "" {
				omissions = append(omissions, fmt.Sprintf("%s of %s is left out: %s", mh.Metric, s.newest().Path, why))
			}
			if math.IsNaN(b.Value) {
				continue
			}
			b.Extra = strings.TrimSpace(s.System + "\n" + s.Machine + "\n" + tables.Labels(s.newest().Labels))
			if mh.Spread > 0 {
				b.Range = fmt.Sprintf("± %.1f%%", 100*(mh.Spread-1))
			}
			all = append(all, b)
		}
	}
	if len(all) == 0 {
		omissions = append(omissions, fmt.Sprintf("the newest runs have no usable metric for %s, so the list has only %q: 0", format, noResults))
	}
	return all, omissions
}
