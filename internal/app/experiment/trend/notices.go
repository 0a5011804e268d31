package trend

import (
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
)

var (
	runUnreadable = notice.Define("run_unreadable", notice.Warning)
	ratesProbed   = notice.Define("rates_probed", notice.Warning, notice.Latency...)
	valuesLeftOut = notice.Define("values_left_out", notice.Note)
	newestLeftOut = notice.Define("newest_values_left_out", notice.Warning)
)

func (h *History) unreadableNotices() (notices notice.List) {
	for _, u := range h.Unreadable[:min(len(h.Unreadable), maxLeftOut)] {
		notices.Add(runUnreadable.Newf("%s is left out: %s", u.Path, u.Why).About(u.Path))
	}
	if n := len(h.Unreadable) - maxLeftOut; n > 0 {
		notices.Addf(runUnreadable, "%d more runs cannot be read", n)
	}
	return notices
}

func (s *Series) notices() notice.List {
	notices := s.leftOutNotices(s.calendar())
	if s.Probed {
		notices.Addf(ratesProbed, "each run chose its own rate, which moves its latencies too: give all runs the same --rate")
	}
	return lists.Map(notices, func(n notice.Notice) notice.Notice { return n.About(s.Name) })
}

// leftOutNotices returns a notice for each reason for which values are left out, the newest first.
func (s *Series) leftOutNotices(dates calendar) (notices notice.List) {
	type omission struct {
		why     string
		metrics []string
		dates   []string
		runs    int
	}
	var all []omission
	for i := range slices.Backward(s.Runs) {
		var ofRun []string
		for _, mh := range s.Metrics {
			why := mh.LeftOut[i]
			if why == "" || mh.Values[i] == nil {
				continue
			}
			o := lists.Find(all, func(o *omission) bool { return o.why == why })
			if o == nil {
				all = append(all, omission{why: why})
				o = &all[len(all)-1]
			}
			if !slices.Contains(o.metrics, mh.Metric) {
				o.metrics = append(o.metrics, mh.Metric)
			}
			if !slices.Contains(ofRun, why) {
				ofRun = append(ofRun, why)
				o.runs++
				o.dates = slices.Compact(append(o.dates, dates.name(i)))
			}
		}
	}
	if len(all) > maxLeftOut { // a new method ends a whole history, and must not give way to the noise of single runs
		slices.SortStableFunc(all[maxLeftOut-1:], func(a, b omission) int { return b.runs - a.runs })
	}
	for _, o := range all[:min(len(all), maxLeftOut)] {
		text := fmt.Sprintf("left out: %s of %s, on %s: %s", human.Enumerate(o.metrics, "and"), human.Counted(o.runs, "run"), datesText(o.dates), o.why)
		n := valuesLeftOut.New(text)
		if o.dates[0] == dates.name(len(s.Runs)-1) {
			n = newestLeftOut.New(text)
		}
		n.Metrics = o.metrics
		notices.Add(n)
	}
	if n := len(all) - maxLeftOut; n > 0 {
		notices.Addf(valuesLeftOut, "earlier values are left out for other reasons: see --format csv-runs")
	}
	return notices
}

// datesText lists the first few dates, which are given from the newest to the oldest.
func datesText(dates []string) string {
	if n := len(dates) - maxLeftOut; n > 0 {
		dates = append(slices.Clone(dates[:maxLeftOut]), fmt.Sprintf("%d earlier", n))
	}
	return human.Enumerate(dates, "and")
}
