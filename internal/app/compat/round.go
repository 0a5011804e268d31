package compat

import (
	"math"
	"slices"

	"github.com/HdrHistogram/hdrhistogram-go"

	"slotbench/internal/base/lists"
	"slotbench/results"
)

// round describes one turn through the commands of a line that has transactions. A record
// counts a transaction as one request, but the originals count each of its commands.
type round struct {
	transactions map[string][]roundPart // by the name of their operation
	share        float64                // requests for each command
	// The line's limit in commands, and the workload's in requests.
	asked, requests int64
}

// roundPart is a command of a transaction, MULTI and EXEC included.
type roundPart struct {
	name  string
	times int64
}

// commandsOf returns the number of commands in a transaction.
func commandsOf(parts []roundPart) int64 {
	return lists.SumOf(parts, func(p roundPart) int64 { return p.times })
}

// byCommand returns a record for the originals' output, in which each command of a transaction
// is a request. It has the transaction's latency, and an equal part of its bytes.
func (r *round) byCommand(from *results.Record) *results.Record {
	if len(r.transactions) == 0 {
		return from
	}
	rec := *from
	rec.Config.RatePerSec /= r.share
	rec.Config.Requests = int64(math.Round(float64(from.Config.Requests) / r.share))
	if from.Config.Requests == r.requests {
		rec.Config.Requests = r.asked
	}
	rec.Intervals = slices.Clone(from.Intervals)
	rec.Operations = nil
	for _, op := range from.Operations {
		parts := r.transactions[op.Name]
		if parts == nil {
			rec.Operations = append(rec.Operations, op)
			continue
		}
		commands := commandsOf(parts)
		for _, part := range parts {
			rec.Operations = append(rec.Operations, part.operation(op, commands))
		}
		t := &rec.Totals
		t.Requests += (commands - 1) * op.Requests
		t.Errors += (commands - 1) * op.Errors
		t.Succeeded += (commands - 1) * (op.Requests - op.Errors)
		t.Response, t.ResponseHDR = withRepeats(t.Response, t.ResponseHDR, &op, commands-1)
		if op.Intervals != nil {
			for i, n := range op.Intervals.Requests[:min(len(op.Intervals.Requests), len(rec.Intervals))] {
				rec.Intervals[i].Requests += (commands - 1) * n
			}
		}
	}
	return &rec
}

// operation returns the part's share of a transaction with a number of commands.
func (p roundPart) operation(whole results.Operation, commands int64) results.Operation {
	count := func(n int64) int64 { return n * p.times }
	bytes := func(n int64) int64 { return n * p.times / commands }
	op := results.Operation{
		Name: p.name, Requests: count(whole.Requests), Errors: count(whole.Errors),
		BytesIn: bytes(whole.BytesIn), BytesOut: bytes(whole.BytesOut), Redirects: whole.Redirects,
	}
	op.Response, op.ResponseHDR = withRepeats(whole.Response, whole.ResponseHDR, &whole, p.times-1)
	if whole.Intervals != nil {
		series := *whole.Intervals
		series.Requests = lists.Map(series.Requests, count)
		series.BytesIn = lists.Map(series.BytesIn, bytes)
		series.BytesOut = lists.Map(series.BytesOut, bytes)
		op.Intervals = &series
	}
	return op
}

// withRepeats returns response times and their histogram after adding those of an operation
// several times. The response times must already include the operation's.
func withRepeats(l results.Latency, encoded string, op *results.Operation, times int64) (results.Latency, string) {
	all, _ := results.Histogram(encoded)
	own, _ := results.Histogram(op.ResponseHDR)
	if all == nil || own == nil || times == 0 {
		return l, encoded
	}
	for range times {
		all.Merge(own)
	}
	text, err := all.Encode(hdrhistogram.V2CompressedEncodingCookieBase)
	if err != nil {
		return l, encoded
	}
	added := times * op.Response.Count
	l.Count += added
	l.Mean += (op.Response.Mean - l.Mean) * float64(added) / float64(l.Count)
	for percent, field := range map[float64]*float64{50: &l.P50, 90: &l.P90, 95: &l.P95, 99: &l.P99, 99.9: &l.P999, 99.99: &l.P9999} {
		*field = min(float64(all.ValueAtPercentile(percent))/1e3, l.Max)
	}
	return l, string(text)
}
