package report

import (
	"bytes"
	"fmt"
	"math"
	"math/bits"
	"slices"
	"strings"
	"time"

	"slotbench/internal/text/output"
	"slotbench/results"
)

// MemtierHistograms returns the files that memtier_benchmark writes for a run with
// --hdr-file-prefix. Their names lack the prefix. The first run has the number 1.
func MemtierHistograms(rec *results.Record, run int, o MemtierOptions) (files []File) {
	s := sectionOf(rec, &o)
	for _, row := range append(slices.Clip(s.rows), s.totals) {
		name, title := fmt.Sprintf("_%s_command_run_%d", withoutSlashes.Replace(row.command), run), row.command
		switch {
		case row.histogram == nil || (row.command == "WAIT" && !o.Commands):
			continue
		case row == s.totals:
			name = fmt.Sprintf("_FULL_RUN_%d", run)
			title = "Full Run"
		}
		files = append(files, File{name + ".txt", percentileFile(row)}, File{name + ".hgrm", histogramLog(s, row, title)})
	}
	return files
}

var withoutSlashes = strings.NewReplacer("/", "-", `\`, "-")

// percentileFile returns a row's latencies as HdrHistogram's library for C prints them.
func percentileFile(row *memtierRow) []byte {
	var out bytes.Buffer
	out.WriteString("       Value   Percentile   TotalCount 1/(1-Percentile)\n\n")
	for _, p := range memtierDistribution(row.histogram) {
		oneIn := "inf"
		if p.percent < 100 {
			oneIn = decimals(100/(100-p.percent), 2).String()
		}
		fmt.Fprintf(&out, "%12.2f %12.6f %12d %12s\n", p.millis, p.percent/100, p.count, oneIn)
	}
	h := row.histogram
	subBuckets := int64(1) << int(math.Ceil(math.Log2(2*math.Pow10(int(h.SignificantFigures())))))
	buckets := bits.Len64(uint64(h.HighestTrackableValue()/h.LowestTrackableValue()/subBuckets)) + 1
	fmt.Fprintf(&out, "#[Mean    = %12.3f, StdDeviation   = %12.3f]\n", row.latency.Mean/1e3, h.StdDev()/nanosPerMilli)
	fmt.Fprintf(&out, "#[Max     = %12.3f, Total count    = %12d]\n", row.latency.Max/1e3, h.TotalCount())
	fmt.Fprintf(&out, "#[Buckets = %12d, SubBuckets     = %12d]\n", buckets, subBuckets)
	return out.Bytes()
}

// histogramLog returns a row's latencies as a log with one interval, in microseconds.
func histogramLog(s *memtierSection, row *memtierRow, title string) []byte {
	var out bytes.Buffer
	begin := float64(s.begin.UnixMilli()) / 1e3
	fmt.Fprintf(&out, "#[%s command HDR latency histogram results]\n#[Histogram log format version 1.2]\n", title)
	fmt.Fprintf(&out, "#[StartTime: %.3f (seconds since epoch), %s]\n", begin, s.begin.In(time.UTC).Format("Mon Jan 15:04:05 GMT 2006"))
	out.WriteString(`"StartTimestamp","EndTimestamp","Interval_Max","Interval_Compressed_Histogram"` + "\n")
	fmt.Fprintf(&out, "%.3f,%.3f,%.1f,%s\n", begin, begin+s.seconds, row.latency.Max, encodeMicros(row.histogram))
	return out.Bytes()
}

// MemtierClient returns the file that memtier_benchmark writes with --client-stats for
// one of the record's Clients. As there, the average latencies are in seconds.
func MemtierClient(rec *results.Record, client int, o MemtierOptions) []byte {
	var ops []clientColumns
	own := rec.Clients[client].Operations
	for _, op := range rec.Operations {
		columns := clientColumns{command: commandOf(&op, &o)}
		if i := slices.IndexFunc(own, func(c results.ClientOperation) bool { return c.Name == op.Name }); i >= 0 {
			columns.ClientOperation = own[i]
		}
		ops = append(ops, columns)
	}
	seconds := 0
	for _, op := range ops {
		seconds = max(seconds, len(op.Requests))
	}
	var out bytes.Buffer
	if o.Commands {
		writeClientCommands(&out, ops, seconds)
	} else {
		writeClientSetsAndGets(&out, ops, seconds, rec.Target.Mode == "cluster")
	}
	return out.Bytes()
}

// clientColumns holds a client's requests of one command.
type clientColumns struct {
	command string
	results.ClientOperation
}

func (c *clientColumns) heads() string {
	name := c.command
	return output.CSVCells(name+" Requests", name+" Average Latency", name+" Total Bytes", name+" Total Bytes TX", name+" Total Bytes RX")
}

func (c *clientColumns) requests(second int) string {
	return fmt.Sprintf("%d,%.6f", elementOrZero(c.Requests, second), elementOrZero(c.MeanUS, second)/1e6)
}

func (c *clientColumns) cells(second int) string {
	out, in := elementOrZero(c.BytesOut, second), elementOrZero(c.BytesIn, second)
	return fmt.Sprintf("%s,%d,%d,%d", c.requests(second), out+in, out, in)
}

func (c *clientColumns) writeDistribution(out *bytes.Buffer) {
	fmt.Fprintf(out, "\n%s\nLatency (<= msec),Percent\n", output.CSVCells("Full-Test "+c.command+" Latency"))
	for _, p := range memtierDistribution(histogram(c.ResponseHDR)) {
		fmt.Fprintf(out, "%8.3f,%.3f\n", p.millis, p.percent)
	}
}

func writeClientCommands(out *bytes.Buffer, ops []clientColumns, seconds int) {
	out.WriteString("Per-Second Benchmark Arbitrary Commands Data\nSecond")
	for _, op := range ops {
		out.WriteString("," + op.heads())
	}
	for second := range seconds {
		fmt.Fprintf(out, "\n%d,", second)
		for _, op := range ops {
			out.WriteString(op.cells(second) + ",")
		}
	}
	out.WriteByte('\n')
	for _, op := range ops {
		op.writeDistribution(out)
	}
}

func writeClientSetsAndGets(out *bytes.Buffer, ops []clientColumns, seconds int, cluster bool) {
	find := func(command string) *clientColumns {
		if i := slices.IndexFunc(ops, func(op clientColumns) bool { return op.command == command }); i >= 0 {
			return &ops[i]
		}
		return &clientColumns{command: command}
	}
	set, get, wait := find("SET"), find("GET"), find("WAIT")
	fmt.Fprintf(out, "Per-Second Benchmark Data\nSecond,%s,%s,GET Misses,GET Hits,WAIT Requests,WAIT Average Latency\n", set.heads(), get.heads())
	for at := range seconds {
		fmt.Fprintf(out, "%d,%s,%s,%d,%d,%s\n",
			at, set.cells(at), get.cells(at), elementOrZero(get.Misses, at), elementOrZero(get.Hits, at), wait.requests(at))
	}
	for _, op := range []*clientColumns{get, set, wait} {
		op.writeDistribution(out)
	}
	if !cluster {
		return
	}
	out.WriteString("\nPer-Second Benchmark Cluster Data\nSecond,SET Moved,SET Ask,GET Moved,GET Ask\n")
	for at := range seconds {
		fmt.Fprintf(out, "%d,%d,%d,%d,%d\n",
			at, elementOrZero(set.Moved, at), elementOrZero(set.Ask, at), elementOrZero(get.Moved, at), elementOrZero(get.Ask, at))
	}
}
