package newmetric

import "slotbench/results/assess"

// init declares the metric. It runs before package compare reads the list, since this file
// imports only assess, and Go initialises packages in the order of their paths.
func init() {
	m := *assess.Named("requests") // for its value, which only assess can set
	m.Name = "novelty"
	m.Title = "novelty of the run"
	m.Place = assess.Metric{}.Place
	m.Hidden = false
	assess.Metrics = append(assess.Metrics, &m)
}
