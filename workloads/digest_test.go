package workloads

import (
	"crypto/sha256"
	"fmt"
	"io"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"slotbench/internal/load/request"
	"slotbench/internal/testkit"
)

// TestDigests compares all that workloads send and estimate with stored digests,
// because a file and a seed must give the same load in every version.
func TestDigests(t *testing.T) {
	if runtime.GOARCH != "amd64" && runtime.GOARCH != "arm64" {
		t.Skip("other processors may round floating-point numbers differently")
	}
	var b strings.Builder
	for _, name := range Names() {
		fmt.Fprintln(&b, name, digestOf(mustLoad(t, name, Options{Seed: 1, Streams: 3, Keys: 600})))
	}
	for seed := range uint64(120) {
		text, options := generatedFile(seed)
		if w, err := compileText(text, options); err == nil {
			fmt.Fprintln(&b, "generated", seed, digestOf(w))
		}
	}
	testkit.Golden(t, filepath.Join("testdata", "digests.txt"), b.String())
}

func compileText(text string, o Options) (*Workload, error) {
	spec, err := Parse("generated", []byte(text))
	if err != nil {
		return nil, err
	}
	return spec.Compile(o)
}

// digestOf returns a digest for each aspect of a workload.
func digestOf(w *Workload) (text string) {
	for _, aspect := range []struct {
		name  string
		write func(io.Writer, *Workload)
	}{{"load", writeLoad}, {"due", writeDueTimes}, {"preload", writePreload}, {"estimates", writeEstimates}, {"operations", writeOperations}} {
		sum := sha256.New()
		aspect.write(sum, w)
		text += fmt.Sprintf(" %s=%.4x", aspect.name, sum.Sum(nil))
	}
	return text[1:]
}

func writeRequest(out io.Writer, r *request.Request) {
	fmt.Fprintln(out, r.Op, r.Write, r.Slot, r.Stream, r.Seq, r.KeyAt, r.KeyLen)
	if r.Form != nil {
		fmt.Fprintln(out, r.Form.Answers, r.Form.Script, r.Form.Check != nil)
	}
	_, _ = out.Write(r.Frame)
}

// digestRequests is the number of requests of each source in a digest.
const digestRequests = 150

func writeRequests(out io.Writer, source request.Source) {
	var r request.Request
	for i := 0; i < digestRequests && source.Next(&r); i++ {
		writeRequest(out, &r)
	}
}

func writeLoad(out io.Writer, w *Workload) {
	refill := w.Refill(1, false)
	for _, i := range []int{0, w.streams - 1} {
		source := w.Stream(i)
		var r, fill request.Request
		for range digestRequests {
			source.Next(&r)
			writeRequest(out, &r)
			if refill(0, &r, &fill) {
				writeRequest(out, &fill)
			}
		}
		if w.ChecksAnswers() {
			continue // TestBatchesEqualSingleRequests covers their batches
		}
		var batch request.Batch
		for n := 1; n < 8 && source.(request.BatchSource).NextBatch(&batch, n); n++ {
			for j := range batch.Items {
				writeRequest(out, batch.Request(j))
			}
			batch.Empty()
		}
	}
	for _, frame := range w.Examples(3) {
		_, _ = out.Write(frame)
	}
}

func writeDueTimes(out io.Writer, w *Workload) {
	for _, arrival := range []Arrival{Constant, Poisson} {
		schedule := w.Schedule(arrival, 1, 3, 1000)
		for range 20 {
			fmt.Fprintln(out, fmt.Sprint(schedule.Next()))
		}
	}
}

func writePreload(out io.Writer, w *Workload) {
	writeRequests(out, w.Preload(0, 1))
	writeRequests(out, w.PreloadFor(50, 1, int(w.Keys()/50+2)))
	for i, stage := range w.PreloadStages() {
		fmt.Fprintln(out, stage)
		writeRequests(out, w.Stage(i, 0, 1))
		writeRequests(out, w.Stage(i, 1, 3))
	}
	fmt.Fprintln(out, w.Preloaded(), w.PreloadExpires(), w.Key(0), w.Key(w.Keys()-1))
}

func writeEstimates(out io.Writer, w *Workload) {
	for _, f := range w.Footprints() {
		fmt.Fprintf(out, "%d %d %.10g %.10g %q\n", f.First, f.Keys, f.Preload, f.KeyBytes, f.Samples)
		for _, g := range f.Growth {
			if g.PerRequest != 0 || g.Most != 0 {
				fmt.Fprintf(out, "%.10g\n", g)
			}
		}
	}
	for i := range w.PreloadStages() {
		fmt.Fprintln(out, w.StageGrowthKnown(i))
	}
	load, preload := w.RequestBytes()
	fmt.Fprintf(out, "%v %d %.10g\n", w.GrowthKnown(), w.DataBytes(), []float64{w.ReplyBytes(), load, preload, w.StepsAtOnce()})
}

func writeOperations(out io.Writer, w *Workload) {
	for i, op := range w.Ops() {
		fmt.Fprintln(out, op.Name, op.Command, op.Write, op.Stamped, op.Insert, op.Removes, op.Keys, op.OtherKeys, op.Waits, w.Effects(i))
		fmt.Fprintf(out, "%.10g\n", op.Weight)
	}
	r := w.Reach()
	fmt.Fprintln(out, r.Changes, r.Literals, r.Beginnings, r.Hidden, len(r.Doubts), r.Unlisted)
	fmt.Fprintln(out, w.Commands(), w.DealsOut(), w.ChecksAnswers(), w.Verbatim())
}

// generator makes workload files that combine the features of the format at random.
type generator struct{ *rand.PCG }

// one returns one of the texts, which | separates.
func (g generator) one(texts string) string {
	all := strings.Split(texts, "|")
	return all[g.Uint64()%uint64(len(all))]
}

// list returns a YAML list of 1 to most items.
func (g generator) list(most uint64, item func(i int) string) string {
	var items []string
	for i := range int(1 + g.Uint64()%most) {
		items = append(items, item(i))
	}
	return "[" + strings.Join(items, ", ") + "]"
}

// generatedFile returns a workload with operations for an even seed, and one with
// command lines for an odd seed. A few are invalid.
func generatedFile(seed uint64) (string, Options) {
	g := generator{rand.NewPCG(seed, 1)}
	text := "name: generated\nkeys: " + g.one("120|240|1200") + "\n" +
		"value_size: '" + g.one("3|40|10-90|10-90|8:1,50:2,200:1") + "'\n" +
		"content: '" + g.one("random|random|unique|text|fixed|repeat:x|compressible:3|lines:testdata/values.txt") + "'\n" +
		g.one("|||prefix: 'own:'\n") + g.one("||||||start_empty: true\n") + "popularity: " + g.popularity() + "\n"
	if seed%2 == 0 {
		text += g.operations()
	} else {
		text += g.commands()
	}
	return text, Options{Seed: seed / 4, Streams: 3, Prefix: g.one("|run:")}
}

func (g generator) popularity() string {
	return "{kind: " + g.one("uniform|uniform|zipf|zipf, in_order: true|sequential|hotspot|gaussian|exponential|latest") + "}"
}

func (g generator) operations() string {
	family := func(name, fields string) string {
		key := g.one("%d'|%06d:x'|%x'|{%d}:y'|{%[tag]d}:%[member]d', tags: {keys_per_tag: 4}|%d:%[pad]s', key_size: 20-40")
		return fmt.Sprintf("  - {name: %s, key: '%[1]s:%s%s%s}\n", name, key, fields, g.one("||||, preload: false"))
	}
	text := g.one("||||checked: true\n") + "families:\n" +
		family("s", "") + family("c", ", counter: true") + family("h", ", type: hash, elements: '"+g.one("3|1-20|500-1100")+"'") +
		family("l", ", type: list") + family("e", ", type: set, universe: 50") + family("z", ", type: zset, elements: 1-9") +
		family("b", ", type: bitmap") + family("x", ", type: stream") +
		"  - {name: t, key: 't:{%[tag]d}:%[member]d', tags: {keys_per_tag: 5}}\n"
	const operations = "command: GET|command: GET|command: SET|command: SET, ttl: 10s-90s|command: SETEX, ttl: '5s:1,1d:2'|command: INCRBY, by: 3|" +
		"command: SET, insert: true, families: [s]|command: MGET, keys: 3, families: [t]|command: MSET, keys: 4, families: [t]|" +
		"command: HSET, count: 1-3|command: HMGET, count: '2'|command: EXPIRE, ttl: 30s|command: DEL|command: APPEND|command: LPUSH, count: '2'|" +
		"command: LPOP|command: LTRIM, end: 9|command: LINDEX|command: SADD, count: 1-5|command: ZADD, count: '2'|command: ZCOUNT|" +
		"command: SETBIT|command: XADD|command: 'XADD {key} MAXLEN ~ 50 * {field} {value:20}'|command: 'SET {key} {unique} EX {number:5-50}'|" +
		"command: 'EVALSHA {script:get} 1 {key} {seq} {n}', families: [s]|command: 'COPY {key} {number:1-9}', families: [s]|" +
		"command: 'RENAME {key} fixed', families: [s]|command: 'MODULE.PUT a {key} {value}', families: [s]|" +
		"command: 'EVALSHA {script:get} {count} {keys} {value}', count: '2', families: [t]|" +
		"steps: [{command: GET, family: s}, {command: HGET, family: h}, {command: SET, family: t}]|" +
		"transaction: true, steps: [{command: HSET, family: h, count: '2'}, {command: PEXPIRE, ttl: 2s}]"
	text += "operations: " + g.list(5, func(i int) string {
		return fmt.Sprintf("{name: o%d, weight: %s, %s}", i, g.one("1|2|0.5"), g.one(operations))
	})
	if strings.Contains(text, "{script:get}") {
		text += "\nscripts: {get: \"return redis.call('GET', KEYS[1])\"}"
	}
	return text
}

func (g generator) commands() string {
	text := "commands: {" + g.stage(true) + "}\n"
	if g.one("|preload") != "" {
		text += "preload: " + g.list(3, func(int) string {
			return "{" + g.one("||once: true, |clients: 3, requests: 20, ") + g.one("||keys: 30, |value_size: 20-60, ") + g.stage(false) + "}"
		})
	}
	return text
}

func (g generator) stage(isLoad bool) string {
	const commands = "GET {key}|GET {key}|SET {key} {value}|SET {key} {value}|SETEX {key} {number:10-99} {value}|MGET {key} {key:1} a{key:1}|" +
		"MSET {key:2} {value} b:{n} {value:30}|HSET h:{n} f{number:1-20} v{value}|SADD {{slot}}s {unique}|ZADD z {decimal:-1..1} {key}|" +
		"LPUSH l {seq} {vector:2}|LPOP l|XADD x * f {value:5}|INCR {key:1}|SETBIT {key} {n} 1|APPEND {key} {value}|PFADD p {value:3}|PING|" +
		`ECHO {value}|MSET \"\" {value} {value:0-2} {value}|EVAL \"return 1\" 1 {key} {brace}n}|MODULE.PUT a {key} {value}|BLPOP {key} 1|DEL {key}`
	command := func(int) string { return `"` + g.one(commands) + `"` }
	text := g.one("||key: 'k%08d', |key: '{%d}:a', |key: 'x{t}%x', |key: 'a{}%d', ") + g.one("||first: 95, ") + g.one("||in_turn: true, ") +
		g.one("||alike: true, ") + g.one("||blocks: true, ") + g.one("||draws: memtier, ") + g.one("||seed: 7, ") + g.one("||slot_every: 3, ") +
		g.one("|||||||||size_by_key: true, ")
	return text + "send: " + g.list(4, func(i int) string {
		line := "command: " + command(0)
		switch kind := g.one("||||||transaction|inline"); {
		case kind == "transaction":
			line = "transaction: " + g.list(3, command)
		case kind == "inline" && isLoad:
			line = "command: ping, inline: true"
		}
		if isLoad && i == 1 && g.one("||own") != "" {
			line += ", clients: 1"
		} else {
			line += g.one("||, weight: 3")
		}
		return "{" + line + g.one("||, popularity: {kind: walk}|, popularity: "+g.popularity()) + "}"
	})
}
