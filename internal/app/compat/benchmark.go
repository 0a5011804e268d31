package compat

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/redis/resp"
	"slotbench/workloads"
)

// The programs that Benchmark translates. They take the same options here, and
// differ in the tests that they run by default.
const (
	RedisBenchmark  = "redis-benchmark"
	ValkeyBenchmark = "valkey-benchmark"
)

// The defaults and limits of redis-benchmark.
const (
	benchmarkRequests = 100_000
	maxKeyspace       = 1_000_000_000_000 // its numbers have twelve digits
	maxInputBytes     = 16 << 20          // of -x
)

// benchmark holds the options of redis-benchmark and valkey-benchmark.
type benchmark struct {
	Translation
	clients, pipeline, size, keepAlive int
	requests, keyspace, rate, seed     int64
	seconds, warmup                    int64
	functions, functionKeys            int
	sequential, readsInput             bool
	tests                              []string
	dataset                            string
	rows                               int
}

// Benchmark translates the arguments of redis-benchmark or valkey-benchmark. As
// there, now seeds the keys, and -x reads the last argument from input.
func Benchmark(program string, args []string, input io.Reader, now time.Time) (*Translation, error) {
	b := &benchmark{clients: 50, pipeline: 1, size: 3, keepAlive: 1, functions: 10, functionKeys: 1, seed: now.UnixMilli()}
	b.Translation = Translation{Program: program, Threads: 1, Server: Server{Host: "127.0.0.1"}}
	p := parser{program: program, args: args, table: slices.Concat(b.connectionOptions(), b.loadOptions())}
	command, err := p.parsePlain()
	if err != nil {
		return nil, err
	}
	b.Shown = p.shown
	b.size = max(1, b.size) // as in the originals
	b.seededByClock = b.seed == now.UnixMilli()
	b.Flags = append(b.Flags, "--seed", strconv.FormatInt(b.seed, 10))
	switch {
	case b.requests > 0 && b.seconds > 0:
		err = errors.New("-n and --duration exclude each other")
	case b.dataset != "" && !slices.ContainsFunc(command, fieldPlaceholder.MatchString):
		err = errors.New("--dataset needs a command with __field:NAME__")
	case len(command) > 0:
		err = b.addCommand(command, input)
	case b.readsInput:
		err = errors.New("-x needs a command, whose last argument it reads")
	default:
		b.Output.payloadBytes = b.size
		err = b.addTests()
	}
	return &b.Translation, err
}

func (b *benchmark) connectionOptions() []option {
	s := &b.Server
	return append(b.commonOptions(),
		b.address("-h", text(&s.Host)),
		b.address("-p", whole(&s.Port, 1, 65535)),
		b.address("-s", text(&s.Socket)),
		secret("-u", s.setURL),
		secret("-a", text(&s.Password)),
		valued("--user", text(&s.User)),
		valued("--dbnum", whole(&s.Database, 0, 1<<20)),
		switched("-3", func() { b.Flags = append(b.Flags, "--resp", "3") }),
		switched("--insecure", func() { b.Flags = append(b.Flags, "--tls-skip-verify") }),
		flag("--cluster", &b.Cluster),
		valued("-k", whole(&b.keepAlive, 0, 1)),
		valued("--rfr", func(value string) error {
			from, known := map[string]string{"no": "primary", "yes": "replica", "all": "any"}[strings.ToLower(value)]
			if !known {
				return errors.New("want no, yes or all")
			}
			b.Flags = append(b.Flags, "--read-from", from)
			return nil
		}),
		lacking("--cacertdir", "put the certificates into one file, and give it with --cacert"),
		lacking("--tls-ciphers --tls-ciphersuites", "loadgen offers the ciphers of Go's TLS library; the server can choose among them"),
		lacking("--enable-tracking", "loadgen's own client takes no invalidations; a library can, see loadgen help client-libraries"),
		lacking("--mptcp --rdma", "loadgen uses plain TCP"),
		lacking("-I", "loadgen has no idle clients; --rps 1 with many clients comes close"),
	)
}

func (b *benchmark) loadOptions() []option {
	const onlyTables = "loadgen reads datasets in CSV and TSV"
	return []option{
		valued("-c", whole(&b.clients, 1, maxClients)),
		valued("-n", whole(&b.requests, 1, workloads.MaxKeys)),
		valued("--duration", whole(&b.seconds, 1, maxSeconds)),
		valued("--warmup", whole(&b.warmup, 0, maxSeconds)),
		valued("-d", whole(&b.size, 0, workloads.MaxValueBytes)),
		valued("-P", whole(&b.pipeline, 1, maxPipeline)),
		valued("-r", whole(&b.keyspace, 0, maxKeyspace)),
		flag("--sequential", &b.sequential),
		valued("--threads", func(value string) error {
			b.Output.threaded = value != "0"
			return whole(&b.Threads, 0, maxThreads)(value)
		}),
		valued("--rps", whole(&b.rate, 0, maxRate)),
		valued("--seed", whole(&b.seed, 0, 1<<62)),
		valued("-t", func(value string) error {
			b.tests = strings.Split(strings.ToLower(value), ",")
			return nil
		}),
		valued("--num-functions", whole(&b.functions, 1, 10_000)),
		valued("--num-keys-in-fcall", whole(&b.functionKeys, 0, 10_000)),
		valued("--dataset", func(path string) error {
			if b.dataset = path; strings.HasSuffix(path, ".xml") || strings.HasSuffix(path, ".npy") {
				return fmt.Errorf("%w: %s", errUnsupported, onlyTables)
			}
			return nil
		}),
		valued("--maxdocs", whole(&b.rows, 1, math.MaxInt32)),
		lacking("--xml-root-element", onlyTables),
		flag("-x", &b.readsInput),
		flag("-l", &b.Forever),
		flag("-q", &b.Output.Quiet),
		flag("--csv", &b.Output.CSV),
		valued("--precision", whole(new(int), 0, 4)), // it has no effect on the originals either
		switched("-e", func() {}),                    // errors are always shown
		lacking("--fuzz --fuzz-mode --fuzz-loglevel", "loadgen measures servers, and does not fuzz them"),
		flag("-v --version", &b.Output.Version),
	}
}

// workload returns a workload without lines, for a sequence of commands. As in the
// originals, -P counts whole sequences, and -n is rounded up to whole pipelines.
func (b *benchmark) workload(name string, commands int) *workloads.Spec {
	pipeline := b.pipeline * commands
	spec := &workloads.Spec{
		Name: name, Keys: max(1, b.keyspace), ValueSize: strconv.Itoa(b.size), Content: "fixed",
		Commands: &workloads.Commands{Key: "%012d", Verbatim: true, Seed: uint64(len(b.Runs))},
		Run: workloads.Suggestions{
			Connections: b.clients, Pipeline: pipeline, Rate: new(float64(b.rate)), Warmup: fmt.Sprintf("%ds", b.warmup),
			ReconnectEvery: (1 - b.keepAlive) * pipeline, Pooled: true,
		},
	}
	if b.sequential {
		spec.Popularity.Kind = workloads.Sequential
		spec.Commands.InTurn = true
		spec.Commands.Counters = []int64{b.counted}
	}
	if b.rate > 0 {
		spec.Run.Arrival = workloads.Constant
		spec.Run.RateIsCap = true
	}
	if !b.Cluster {
		spec.Run.Nodes = 1
	} else if pipeline > 1 {
		spec.Commands.SlotEvery = pipeline
	}
	if b.seconds > 0 {
		spec.Run.Duration = fmt.Sprintf("%ds", b.seconds)
	} else {
		batches := (cmp.Or(b.requests, benchmarkRequests)-1)/int64(pipeline) + 1
		spec.Run.Requests = batches * int64(pipeline)
	}
	return spec
}

// benchmarkPlaceholder matches the placeholders of the originals.
var benchmarkPlaceholder = regexp.MustCompile(`__rand_(int|1st|2nd|3rd|[4-9]th)__|__data__|\{tag\}|` + fieldPlaceholder.String())

// fieldPlaceholder matches the placeholder for a column of --dataset.
var fieldPlaceholder = regexp.MustCompile(`__field:(.+?)__`)

// word translates an argument. Without -r, the placeholders for numbers are text.
func (b *benchmark) word(text string) string {
	var word strings.Builder
	done := 0
	for _, at := range benchmarkPlaceholder.FindAllStringIndex(text, -1) {
		ours := text[at[0]:at[1]]
		switch label := strings.TrimPrefix(ours, "__rand_")[:1]; {
		case ours == "__data__":
			ours = "{value}"
		case ours == "{tag}":
			if b.Cluster {
				ours = "{{slot}}"
			}
		case strings.HasPrefix(ours, "__field:"):
			if b.dataset != "" {
				ours = fieldPlaceholder.ReplaceAllString(ours, "{column:$1}")
			}
		case b.keyspace == 0:
		case label == "i":
			ours = "{key}"
		default:
			ours = "{key:" + label + "}"
		}
		word.WriteString(workloads.Literal(text[done:at[0]]) + ours)
		done = at[1]
	}
	return word.String() + workloads.Literal(text[done:])
}

func (b *benchmark) line(words []string) string {
	ours := make([]string, len(words))
	for i, word := range words {
		ours[i] = b.word(word)
	}
	return workloads.JoinLine(ours)
}

// frameBytes returns the length of a command in RESP.
func (b *benchmark) frameBytes(words []string) int {
	total := resp.LengthBytes(len(words))
	for _, word := range words {
		length := len(word) + strings.Count(word, "__data__")*(b.size-len("__data__"))
		total += resp.LengthBytes(length) + length + len("\r\n")
	}
	return total
}

// addCommand adds the run for a command, or for several with ";" between them. A
// number before a command repeats it.
func (b *benchmark) addCommand(words []string, input io.Reader) error {
	title := strings.Join(words, " ")
	for _, field := range fieldPlaceholder.FindAllStringSubmatch(title, -1) {
		if b.dataset != "" && strings.ContainsAny(field[1], "{}\" \t") {
			return fmt.Errorf("%.60s is not supported: rename the column, so that it has no space, quote or brace", field[0])
		}
	}
	if b.tests != nil {
		b.note(optionWithoutEffect, "-t has no effect together with a command, as in %s", b.Program)
	}
	if b.Program != ValkeyBenchmark && strings.Contains(title, "__data__") {
		b.note(dataPlaceholder, "__data__ stands for a value of -d bytes, as in %s; %s sends it as text", ValkeyBenchmark, b.Program)
	}
	if b.readsInput {
		last, err := io.ReadAll(io.LimitReader(input, maxInputBytes+1))
		if err != nil || len(last) > maxInputBytes {
			return fmt.Errorf("-x: want at most %d MiB on the standard input (%v)", maxInputBytes>>20, cmp.Or(err, errors.New("there is more")))
		}
		words = append(slices.Clip(words), string(last))
	}
	var lines []workloads.Line
	total, numbers := 0, 0
	for len(words) > 0 {
		end := slices.Index(words, ";")
		if end < 0 {
			end = len(words)
		}
		command, times := words[:end], 1
		words = words[min(end+1, len(words)):]
		if len(command) > 1 && whole(&times, 1, maxPipeline)(command[0]) == nil {
			command = command[1:]
		}
		if len(command) > 0 {
			lines = append(lines, workloads.Line{Command: b.line(command), Weight: new(float64(times))})
			total += times
			numbers += times * strings.Count(strings.Join(command, " "), "__rand_int__")
			b.Output.payloadBytes += times * b.frameBytes(command)
		}
	}
	spec := b.workload(b.Program, max(1, total))
	b.counted = spec.Run.Requests / int64(max(1, total)) * int64(numbers) % spec.Keys
	if b.dataset != "" {
		spec.Commands.Dataset = b.dataset
		spec.Commands.Rows = b.rows
	}
	spec.Commands.InTurn = b.sequential || len(lines) > 1
	if err := b.setLines(spec, lines); err != nil {
		return err
	}
	b.Runs = append(b.Runs, Run{Title: title, Spec: spec})
	return firstFault(spec)
}
