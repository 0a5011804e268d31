package compare

import "slotbench/results/assess"

// MetricNamed finds a metric by the name that gates use. It also accepts
// response.p99 for p99, and p999 for p99.9. Besides assess.Metrics, it finds the rate of
// any outcome, such as outcome.taken. Such a metric is new in each call, so compare metrics by name.
func MetricNamed(name string) (*assess.Metric, error) {
	if outcome, is := assess.ParseOutcome(name); is {
		return assess.Named(outcome), nil
	}
	i, err := gateMetrics.Index(name)
	if err != nil {
		return nil, err
	}
	return assess.Metrics[i], nil
}

// knownMetric is like MetricNamed, but panics if the name is unknown.
func knownMetric(name string) *assess.Metric {
	m, err := MetricNamed(name)
	if err != nil {
		panic("compare: " + err.Error())
	}
	return m
}
