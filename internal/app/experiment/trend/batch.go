package trend

import (
	"maps"
	"slices"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/facets"
)

// batchLabel is the label with which users name a run's batch themselves.
const batchLabel = "batch"

const (
	day = 24 * time.Hour
	// maxPause is the longest time between two runs of one session.
	maxPause = 2 * time.Hour
	// maxSession is the longest session. It divides runs that never pause.
	maxSession = 12 * time.Hour
	// maxBatch is the longest batch, unless a label names it. The median of a longer one
	// would take many hours to show a change.
	maxBatch = 4 * time.Hour
	// lastNight is how much older than the newest run a run of the same night may be.
	lastNight = 20 * time.Hour
)

// sessions numbers the sessions of runs that are in the order of time. A session is
// runs that follow each other without a long pause, such as those of one night.
func sessions(records []*results.Record) []int {
	numbers := make([]int, len(records))
	first := 0
	for i := 1; i < len(records); i++ {
		previous, started := records[i-1], records[i].Started
		ended := previous.Started.Add(time.Duration(previous.Seconds * float64(time.Second)))
		numbers[i] = numbers[i-1]
		if started.Sub(ended) > maxPause || started.Sub(records[first].Started) >= maxSession {
			numbers[i]++
			first = i
		}
	}
	return numbers
}

// Batch is consecutive runs of a series that measured the same build in one session.
// They share the state of their machine, so together they are one observation.
type Batch struct {
	First int `json:"first"` // indexes of Series.Runs
	Last  int `json:"last"`
}

// batchesOf divides the runs of a series into batches.
func batchesOf(records []*results.Record) (batches []Batch) {
	session := sessions(records)
	for i, rec := range records {
		near := i > 0 && session[i-1] == session[i] && rec.Started.Sub(records[batches[len(batches)-1].First].Started) < maxBatch
		if i > 0 && sameBatch(records[i-1], rec, near) {
			batches[len(batches)-1].Last = i
		} else {
			batches = append(batches, Batch{First: i, Last: i})
		}
	}
	return batches
}

func sameBatch(a, b *results.Record, near bool) bool {
	if a.Labels[batchLabel] != "" || b.Labels[batchLabel] != "" {
		return a.Labels[batchLabel] == b.Labels[batchLabel]
	}
	return near && maps.Equal(a.Labels, b.Labels) && sameServers(a, b)
}

func sameServers(a, b *results.Record) bool {
	return maps.Equal(dividing(a, facets.Batches), dividing(b, facets.Batches))
}

// batchOf returns the index of a run's batch.
func (s *Series) batchOf(run int) int {
	i, _ := slices.BinarySearchFunc(s.Batches, run, func(b Batch, run int) int { return b.Last - run })
	return i
}

func (s *Series) newestBatch() Batch { return s.Batches[len(s.Batches)-1] }

// batched reports whether any batch has several runs.
func (s *Series) batched() bool { return len(s.Batches) < len(s.Runs) }

// plural returns the word for the observations of the series.
func (s *Series) plural() string {
	if s.batched() {
		return "batches"
	}
	return "runs"
}

// counted returns a number of observations: "5 batches".
func (s *Series) counted(n int) string {
	switch {
	case !s.batched():
		return human.Counted(n, "run")
	case n == 1:
		return "1 batch"
	}
	return human.Count(n) + " batches"
}

// stoppedAt reports whether the series has missed a batch by the given time. A weekly
// series therefore stays current among nightly ones.
func (s *Series) stoppedAt(now time.Time) bool {
	starts := lists.Map(s.Batches, func(b Batch) time.Time { return s.Runs[b.First].Started })
	return now.Sub(s.newest().Started) >= dueAfter(starts)
}

// dueAfter returns how long after its last start a job may start again.
func dueAfter(starts []time.Time) time.Duration {
	const (
		recentGaps = 10
		earliness  = day - lastNight // by how much a job's time of day may vary
	)
	var gaps []time.Duration
	for i := max(1, len(starts)-recentGaps); i < len(starts); i++ {
		gaps = append(gaps, starts[i].Sub(starts[i-1]))
	}
	if len(gaps) == 0 {
		return lastNight
	}
	slices.Sort(gaps)
	return max(lastNight, gaps[(len(gaps)-1)/2]-earliness)
}
