package results

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
)

// TestSlotCells checks that every duration lies between the edges of its cell, and
// that there are no gaps between cells.
func TestSlotCells(t *testing.T) {
	for _, nanos := range []int64{0, 1, 16_383, 16_384, 32_767, 32_768, 100_000, 1e6, 1e9, MaxNanos, math.MaxInt64} {
		cell := slotCell(nanos)
		if nanos < slotCellEdge(cell) || cell < slotCells-1 && nanos >= slotCellEdge(cell+1) {
			t.Errorf("%d ns is in cell %d, which begins at %d", nanos, cell, slotCellEdge(cell))
		}
	}
	for cell := 1; cell < slotCells; cell++ {
		if edge := slotCellEdge(cell); slotCell(edge) != cell || slotCell(edge-1) != cell-1 {
			t.Errorf("lower bound %d of cell %d maps to cell %d, and the value below it to cell %d", edge, cell, slotCell(edge), slotCell(edge-1))
		}
	}
}

// TestSlotQuantile compares the estimated quantile with the exact quantile of the
// same samples.
func TestSlotQuantile(t *testing.T) {
	random := rand.New(rand.NewPCG(7, 8))
	for _, median := range []float64{30e3, 150e3, 2e6, 12e6} {
		a, times := slotTimes{}, []int64{}
		for range 5000 {
			nanos := int64(median * math.Exp(random.NormFloat64()*0.3))
			times = append(times, nanos)
			a.add(nanos, 1)
		}
		slices.Sort(times)
		exact := float64(times[len(times)*99/100])
		if got := a.quantile(0.99, float64(slices.Max(times))); math.Abs(got/exact-1) > 0.2 {
			t.Errorf("median %g: p99 %g, exact %g", median, got, exact)
		}
	}
}

func TestBySlot(t *testing.T) {
	r := NewRecorder(RecorderOptions{Workers: 2, Ops: []string{"GET"}, Slots: 4096})
	send := func(worker int, s slot.Slot, nanos int64, status request.Status) {
		r.Record(worker, &request.Request{
			Slot: s, Frame: make([]byte, 30),
			Outcome: request.Outcome{Written: 1, Done: nanos, BytesIn: 12, Status: status},
		})
	}
	send(0, 4, 100_000, request.OK)
	send(1, 7, 300_000, request.Miss) // slots 4 to 7 of 16384 are slot 1 of 4096
	send(0, 5, 1_000, request.Failed) // errors are left out of the response times
	send(0, 16383, 2_000_000, request.TimedOut)
	got := r.Result(request.Tally{End: 1}, 0)
	if len(got.Slots) != 4096 || got.Slots[1] != 3 || got.Slots[4095] != 1 {
		t.Fatalf("got %d operations in slot 1, %d in slot 4095 and %d slots; want 3, 1 and 4096", got.Slots[1], got.Slots[4095], len(got.Slots))
	}
	by := got.BySlot
	if by.Bytes[1] != 3*42 || by.MeanUS[1] != 200 || by.MaxUS[1] != 300 || by.MaxUS[4095] != 2000 || by.MeanUS[0] != 0 {
		t.Errorf("bytes %d, mean %g, max %g, timeout %g", by.Bytes[1], by.MeanUS[1], by.MaxUS[1], by.MaxUS[4095])
	}
}

// TestBusySlot checks that a million requests of one slot are counted exactly, and
// that the slot's cells keep their proportions, even after a merge.
func TestBusySlot(t *testing.T) {
	const many = 1 << 20
	a := newSlotAccounts(int(slot.DefaultCount), 3)
	q := request.Request{Slot: 9, Frame: make([]byte, 10), Outcome: request.Outcome{Written: 1}}
	for i := range many {
		q.Done, q.Status = 100_000, request.OK
		if i%50 == 7 {
			q.Done = 3_000_000
		}
		if i%1024 == 5 {
			q.Status = request.Failed
		}
		a.count(&q)
	}
	b := newSlotAccounts(int(slot.DefaultCount), 4)
	b.merge(&a)
	b.merge(&a)
	for times, sum := range []*slotAccounts{&a, &b} {
		n := int64(times + 1)
		ops, rest := sum.results(slot.DefaultCount)
		if ops[9] != n*many || rest.Bytes[9] != 10*n*many || rest.MaxUS[9] != 3000 {
			t.Errorf("%d operations, %d bytes, longest %g", ops[9], rest.Bytes[9], rest.MaxUS[9])
		}
		if mean, p99 := rest.MeanUS[9], rest.P99US[9]; math.Abs(mean-158) > 4 || p99 < 2000 || p99 > 3000 {
			t.Errorf("mean %g, p99 %g", mean, p99)
		}
		if timed := float64(sum.times[9].timed); math.Abs(timed/float64(n*many)-1) > 0.02 {
			t.Errorf("the sample represents %g requests, want about %d", timed, n*many)
		}
		if p97 := sum.times[9].quantile(0.97, 3e6) / 1e3; p97 < 65 || p97 > 132 {
			t.Errorf("p97 = %g µs, want 65 to 132", p97)
		}
	}
	if a.times[9].halved == 0 {
		t.Error("the cells were never halved, so the test does not cover overflow")
	}
}

// TestHistogramsOfTheRecord checks that the histograms in the record agree with
// its other figures.
func TestHistogramsOfTheRecord(t *testing.T) {
	all := traffic(5000)
	r := NewRecorder(RecorderOptions{Ops: []string{"GET", "SET"}, Nodes: 3, Interval: 10e6})
	for i := range all {
		r.Record(0, &all[i])
	}
	got := r.Result(request.Tally{End: 1}, 100_000)
	same := func(what, text string, count int64, p99 float64) {
		h, err := Histogram(text)
		if err != nil {
			t.Fatalf("%s: %v", what, err)
		}
		if h.TotalCount() != count {
			t.Errorf("%s: the histogram has %d samples, want %d", what, h.TotalCount(), count)
		}
		if us := float64(h.ValueAtPercentile(99)) / 1e3; math.Abs(us/p99-1) > 0.01 {
			t.Errorf("%s: the histogram's p99 is %g µs, but the record says %g", what, us, p99)
		}
	}
	for _, op := range got.Operations {
		same(op.Name, op.ResponseHDR, op.Response.Count, op.Response.P99)
		same(op.Name, op.ServiceHDR, op.Service.Count, op.Service.P99)
	}
	for _, node := range got.Nodes {
		same("node", node.ServiceHDR, node.Service.Count, node.Service.P99)
		same("node", node.ResponseHDR, node.Response.Count, node.Response.P99)
	}
	if len(got.Intervals) < 5 {
		t.Fatalf("got %d intervals, want at least 5", len(got.Intervals))
	}
	for _, op := range got.Operations {
		n := int64(0)
		for i, text := range op.Intervals.ResponseHDR {
			h, err := Histogram(text)
			if err != nil || (h == nil) != (op.Intervals.Requests[i] == 0) || h != nil && h.TotalCount() != op.Intervals.Requests[i] {
				t.Fatalf("%s, interval %d: %d requests, %v", op.Name, i, op.Intervals.Requests[i], err)
			}
			n += op.Intervals.Requests[i]
		}
		if n != op.Requests-op.Errors || len(op.Intervals.MeanUS) != len(got.Intervals) {
			t.Errorf("%s: the intervals hold %d successful requests, want %d", op.Name, n, op.Requests-op.Errors)
		}
	}
	out, in := int64(0), int64(0)
	for _, i := range got.Intervals {
		out, in = out+i.BytesOut, in+i.BytesIn
	}
	if out != got.Totals.BytesOut || in != got.Totals.BytesIn {
		t.Errorf("the intervals hold %d bytes out and %d in, but the totals are %d and %d", out, in, got.Totals.BytesOut, got.Totals.BytesIn)
	}
	for _, i := range got.Intervals {
		same("interval", i.ResponseHDR, i.Requests, i.P99US)
		if i.P999US < i.P99US || i.P999US > i.MaxUS {
			t.Errorf("p99.9 %g is not between p99 %g and max %g", i.P999US, i.P99US, i.MaxUS)
		}
	}
	if h, err := Histogram(""); h != nil || err != nil {
		t.Error("the empty string was not decoded as nil")
	}
	if _, err := Histogram("HISTnonsense"); err == nil {
		t.Error("Histogram accepted invalid input; want an error")
	}
}

func TestLiveResponse(t *testing.T) {
	r := NewRecorder(RecorderOptions{Ops: []string{"GET", "SET"}, Interval: 10e6})
	all := traffic(5000)
	for i := range all {
		r.Record(0, &all[i])
	}
	l := r.LiveResponse()
	if l.Count == 0 || l.Count > 5000 || l.Below[len(l.Below)-1] != l.Count || !slices.IsSorted(l.Below) {
		t.Errorf("inconsistent counts in LiveResponse: %+v", l)
	}
	if mean := l.SumSeconds / float64(l.Count); mean < 100e-6 || mean > 400e-6 {
		t.Errorf("mean = %g s, want 100 to 400 µs", mean)
	}
	if lag := r.Live().LagP99US; lag < 2 || lag > 12.2 {
		t.Errorf("lag = %g µs, want 2 to 12.2", lag)
	}
}

// TestSlotOperationsBeyondTheCount checks that a slot can have more operations
// than the worker's 32-bit counter holds.
func TestSlotOperationsBeyondTheCount(t *testing.T) {
	accounts := func() slotAccounts {
		a := newSlotAccounts(16384, 1)
		a.counts[5].ops = math.MaxUint32
		for range 3 {
			a.count(&request.Request{Slot: 5, Outcome: request.Outcome{Done: 1}})
		}
		return a
	}
	sum, other := accounts(), accounts()
	sum.merge(&other)
	if ops, _ := sum.results(8192); ops[2] != 2*(math.MaxUint32+3) {
		t.Errorf("%d operations, want %d", ops[2], int64(2*(math.MaxUint32+3)))
	}
}

// TestSlotsOfBatches compares batches with single requests, well beyond the requests
// that are all timed. One slot gets most of them, and its counter overflows.
func TestSlotsOfBatches(t *testing.T) {
	const hot = 16383
	together, apart := newSlotAccounts(int(slot.DefaultCount), 1), newSlotAccounts(int(slot.DefaultCount), 1)
	together.counts[hot].ops, apart.counts[hot].ops = math.MaxUint32-1000, math.MaxUint32-1000
	random := rand.New(rand.NewPCG(5, 6))
	for counted := 0; counted < 2*slotAll; {
		items := make([]request.Item, random.IntN(1<<random.IntN(9)+1))
		nanos := random.Int64N(1 << random.IntN(42))
		for i := range items {
			e := &items[i]
			*e = request.Item{Slot: hot, At: 7, End: 30 + random.Uint32N(9), BytesIn: random.Int32() >> random.IntN(31)}
			if random.IntN(4) == 0 {
				e.Slot = slot.Slot(random.IntN(100))
			}
			apart.enqueue(e.Slot, int64(e.End-e.At)+int64(e.BytesIn), nanos, false)
		}
		together.countBatch(items, nanos)
		counted += len(items)
	}
	apart.settle()
	if !slices.Equal(together.counts, apart.counts) || together.overflows[hot] != 1 {
		t.Errorf("the counts differ; the hot slot has %d operations, want %d", together.opsOf(hot), apart.opsOf(hot))
	}
	if !slices.Equal(together.times, apart.times) {
		t.Errorf("the times differ; the hot slot has %+v, want %+v", together.times[hot], apart.times[hot])
	}
}
