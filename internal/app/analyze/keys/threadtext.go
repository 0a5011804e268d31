package keys

import (
	"cmp"
	"fmt"
	"slices"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/threadload"
	"slotbench/internal/text/human"
)

// maxThreadRows limits the table of threads without --details, so that it fits on a screen.
const maxThreadRows = 8

func (r *threadsReport) supposesThreads() bool {
	return len(r.Threads) > 0 && r.Threads[0].Source == threadload.Supposed
}

// threadLead returns a sentence on a thread that stands out.
func (r *threadsReport) threadLead() []human.Line {
	k := r.hotThread()
	if k == nil {
		return nil
	}
	has := "has"
	if r.supposesThreads() {
		has = "would have"
	}
	return human.Say(fmt.Sprintf("Thread %s %s %s times the %s of the mean thread.", k.name, has, human.Ratio(k.MaxOverMean), k.By))
}

// threadBalanceSection is balanceSection for threads.
func (r *threadsReport) threadBalanceSection() human.Section {
	s := human.Section{Title: "Balance of the threads"}
	if r.supposesThreads() {
		s.Title += fmt.Sprintf(", if Dragonfly had %d and sharded by %s", r.Threads[len(r.Threads)-1].Thread+1, r.Threads[0].ShardBy)
	}
	s.Table = human.NewTable("by", "fullest thread", "skew", "by chance", "because of").Texts(4).Named("thread-skew")
	for _, k := range r.ThreadSkew {
		s.Table.Put(human.Text("metric", k.By), human.Shown("thread "+k.name).With("node", k.Node).With("thread", k.Thread),
			human.Value("skew_ratio", k.MaxOverMean, human.Ratio), chanceCell(k.BandLow, k.BandHigh), causeCell(k.Cause, k.Largest))
	}
	if k := r.hotThread(); k != nil {
		s.Notes = contributorNotes(k.Keys, k.Tags, nil)
	}
	return s
}

// threadsSection is nodesSection for threads.
func (r *Report) threadsSection() human.Section {
	s := human.Section{Title: "Threads"}
	by := cmp.Or(r.hotThread(), r.threadSkewBy(r.focus), &r.ThreadSkew[0])
	threads, rows := r.Threads, maxThreadRows
	if r.details {
		rows = len(threads)
	}
	if len(threads) > rows {
		threads = slices.Clone(threads)
		slices.SortStableFunc(threads, func(a, b threadReport) int { return cmp.Compare(b.load[by.measure], a.load[by.measure]) })
		s.Title = fmt.Sprintf("Threads (the %d fullest of %s)", rows, human.Count(len(threads)))
	}
	s.Table = human.NewTable("thread", "keys", "bytes", "ops", "of "+by.By, "× mean").Named("threads")
	for _, t := range threads {
		loads := r.Loads(t.load[keyset.Keys], t.load[keyset.Bytes], t.load[keyset.Ops])
		share := report.Share(t.load[by.measure], by.total)
		s.Table.Put(human.Shown(t.name).With("node", t.Node).With("thread", t.Thread),
			report.If(t.Keys != nil, loads[keyset.Keys]), report.If(t.Bytes != nil, loads[keyset.Bytes]), report.If(t.Ops != nil, loads[keyset.Ops]),
			human.Shown(human.Percent(share)).With("metric", by.By).With("load_share", share),
			human.Value("skew_ratio", share*float64(len(threads)), human.Ratio))
	}
	s.Table = report.First(rows, s.Table)
	return s
}
