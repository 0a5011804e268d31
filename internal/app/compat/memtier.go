package compat

import (
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/workloads"
)

// MemtierProgram is the name of the program that Memtier translates.
const MemtierProgram = "memtier_benchmark"

// memtierValueBytes is the default of --data-size.
const memtierValueBytes = 32

// The limits of the values of options.
const (
	maxClients  = 100_000
	maxThreads  = 256
	maxPipeline = 10_000
	maxRuns     = 1000
	maxSeconds  = 365 * 24 * 3600
	maxRatio    = 1_000_000_000
	maxRate     = 1_000_000_000 // of all clients together
)

// memtier holds the options of memtier_benchmark.
type memtier struct {
	Translation
	clients, pipeline, runs, reconnect int
	requests, seconds, rate            int64
	allKeys                            bool
	distinct, randomize                bool
	family                             string // "4", "6" or ""
	jitterMicros                       [2]int64
	recovery
	reads
	debug           int // number of --debug
	realtime        bool
	progressSeconds int64
	emptyValues     bool // -d 0
	oneKey          bool // --transaction

	ratio, waitRatio       [2]int64
	replicas, waitMillis   [2]int64
	multiGet, offset       int64
	commands               []memtierCommand
	prefix, pattern        string
	firstKey, lastKey      int64
	stddev, median, zipf   float64
	size                   int64
	sizeRange, expiry      [2]int64
	sizeList, sizePattern  string
	randomData, hasOwnKeys bool
}

// memtierCommand is a --command with the options that follow it.
type memtierCommand struct {
	text, pattern string
	ratio         int64
}

// Memtier translates the arguments of memtier_benchmark. now seeds --randomize.
func Memtier(args []string, now time.Time) (*Translation, error) {
	m, err := parseMemtier(args)
	if err != nil {
		return nil, err
	}
	m.limitOutage()
	if m.realtime {
		m.Realtime = time.Duration(max(1, m.progressSeconds)) * time.Second
	}
	if m.randomize {
		m.seededByClock = true
		m.Flags = append(m.Flags, "--seed", strconv.FormatInt(now.UnixMilli(), 10))
	}
	if jitter := m.jitterMicros[0] + m.jitterMicros[1]; jitter > 0 {
		m.Flags = append(m.Flags, "--connect-ramp", (time.Duration(jitter*int64(m.clients)/2) * time.Microsecond).String())
	}
	for run := range m.runs {
		spec, err := m.workload()
		if err != nil {
			return nil, err
		}
		if m.distinct {
			spec.Commands.Seed = uint64(run * spec.Run.Connections) // the original goes on counting its clients
		}
		m.Runs = append(m.Runs, Run{Title: fmt.Sprintf("run %d", run+1), Spec: spec})
	}
	return &m.Translation, nil
}

func parseMemtier(args []string) (*memtier, error) {
	m := &memtier{
		clients: 50, pipeline: 1, runs: 1, ratio: [2]int64{1, 10}, prefix: "memtier-", pattern: "R:R", lastKey: 10_000_000,
	}
	m.Translation = Translation{Program: MemtierProgram, Threads: 4, Server: Server{Host: "localhost"}}
	m.Output.Memtier.Percentiles = []float64{50, 99, 99.9}
	p := parser{program: MemtierProgram, args: args}
	p.table = slices.Concat(m.connectionOptions(), m.recoveryOptions(), m.readOptions(), m.progressOptions(), m.outputOptions(), m.loadOptions(), m.dataOptions())
	stray, err := p.parseGNU()
	if err != nil {
		return nil, err
	}
	if len(stray) > 0 {
		m.note(strayWords, "%d words are no options and have no effect, as in %s: is a quote missing?", len(stray), MemtierProgram)
		for i, word := range p.shown {
			if slices.Contains(stray, word) {
				p.shown[i] = hidden // it may be the rest of a password
			}
		}
	}
	m.Shown = p.shown
	m.Output.Memtier.Configuration = m.configuration()
	m.Output.Memtier.Commands = len(m.commands) > 0
	m.Output.allKeys = m.allKeys
	return m, errors.Join(m.chooseFamily(), m.chooseReaders(), m.check())
}

func (m *memtier) connectionOptions() []option {
	s := &m.Server
	return append(m.commonOptions(),
		m.address("-s -h --server --host", text(&s.Host)),
		m.address("-p --port", whole(&s.Port, 1, 65535)),
		m.address("-S --unix-socket", text(&s.Socket)),
		secret("-u --uri", func(value string) error {
			err := s.setURL(value)
			m.Output.uri = s.URL(false)
			return err
		}),
		secret("-a --authenticate", func(value string) error {
			s.Password = value
			if user, password, both := strings.Cut(value, ":"); both {
				s.User, s.Password = user, password
			}
			return nil
		}),
		valued("--select-db", whole(&s.Database, 0, 1<<20)),
		switched("-4 --ipv4", func() { m.family = "4" }),
		switched("-6 --ipv6", func() { m.family = "6" }),
		valued("-P --protocol", func(value string) error {
			m.Output.protocol = value
			switch value {
			case "resp3":
				m.Flags = append(m.Flags, "--resp", "3")
			case "redis", "resp2":
			default:
				return fmt.Errorf("%w: loadgen speaks redis, resp2 and resp3; for a pipeline, memtier_benchmark has --pipeline", errUnsupported)
			}
			return nil
		}),
		switched("--tls-skip-verify", func() { m.Flags = append(m.Flags, "--tls-skip-verify") }),
		lacking("--tls-protocols", "loadgen agrees with the server on TLS 1.2 or 1.3"),
		flag("--cluster-mode", &m.Cluster),
		valued("--reconnect-interval", whole(&m.reconnect, 1, math.MaxInt32)),
		valued("--thread-conn-start-min-jitter-micros", whole(&m.jitterMicros[0], 0, 1e9)),
		valued("--thread-conn-start-max-jitter-micros", whole(&m.jitterMicros[1], 0, 1e9)),
	)
}

func (m *memtier) outputOptions() []option {
	o := &m.Output
	return []option{
		valued("-o --out-file", text(&o.File)),
		valued("--json-out-file", text(&o.JSONFile)),
		valued("--hdr-file-prefix", text(&o.HDRPrefix)),
		flag("--show-config", &o.ShowConfig),
		flag("--print-all-runs", &o.Memtier.AllRuns),
		flag("--hide-histogram", &o.Memtier.HideHistogram),
		valued("--print-percentiles", func(value string) error {
			o.Memtier.Percentiles = nil
			for entry := range strings.SplitSeq(value, ",") {
				percent, err := strconv.ParseFloat(strings.TrimSpace(entry), 64)
				if err != nil || !(percent >= 0 && percent <= 100) {
					return errors.New("want numbers from 0 to 100, as in 50,99,99.9")
				}
				o.Memtier.Percentiles = append(o.Memtier.Percentiles, percent)
			}
			o.Percentiles = o.Memtier.Percentiles
			return nil
		}),
		valued("--command-stats-breakdown", func(value string) error {
			if o.Memtier.ByLine = value == "line"; !o.Memtier.ByLine && value != "command" {
				return errors.New("want command or line")
			}
			return nil
		}),
		valued("--client-stats", text(&o.ClientPrefix)),
		switched("-D --debug", func() {
			m.debug++
			m.note(optionIgnored, "--debug prints nothing here; MONITOR on the server shows the requests")
		}),
		flag("-v --version", &o.Version),
		m.withoutEffect("--statsd-host --statsd-port --statsd-prefix --statsd-run-label --graphite-port",
			"the options for StatsD have no effect: loadgen serves its progress to Prometheus instead, -- --metrics :9100"),
	}
}

func (m *memtier) progressOptions() []option {
	return []option{
		flag("--realtime-latencies", &m.realtime),
		valued("--progress-interval --print-frequency -f", whole(&m.progressSeconds, 1, maxSeconds)),
		valued("--latency-window", func(value string) error {
			if value != "0" {
				m.note(optionUnused, "--latency-window has no effect: loadgen's progress has the latency of the last interval, and its report has the time series")
			}
			return nil
		}),
		ignored("--command-miss-tracking --miss-rate-threshold"), // loadgen always counts misses, and does not warn of them
		m.withoutEffect("--prometheus-port --prometheus-bind-addr --prometheus-run-label --prometheus-latency-buckets",
			"the options for Prometheus have no effect: loadgen serves metrics under names of its own, -- --metrics :9100"),
	}
}

func (m *memtier) loadOptions() []option {
	ofLast := func(set func(*memtierCommand, string) error) func(string) error {
		return func(value string) error {
			if len(m.commands) == 0 {
				return errors.New("belongs to a --command before it")
			}
			return set(&m.commands[len(m.commands)-1], value)
		}
	}
	return []option{
		valued("-c --clients", whole(&m.clients, 1, maxClients)),
		valued("-t --threads", whole(&m.Threads, 1, maxThreads)),
		valued("--pipeline", whole(&m.pipeline, 1, maxPipeline)),
		valued("-x --run-count", whole(&m.runs, 1, maxRuns)),
		valued("-n --requests", func(value string) error {
			if m.allKeys = value == "allkeys"; m.allKeys {
				return nil
			}
			return whole(&m.requests, 1, workloads.MaxKeys)(value)
		}),
		valued("--test-time", whole(&m.seconds, 1, maxSeconds)),
		valued("--rate-limiting", whole(&m.rate, 1, math.MaxUint32)),
		valued("--ratio", pair(&m.ratio, ":", maxRatio)),
		valued("--multi-key-get", whole(&m.multiGet, 1, workloads.MaxLineWords-1)),
		valued("--wait-ratio", pair(&m.waitRatio, ":", maxRatio)),
		valued("--num-slaves", pair(&m.replicas, "-", maxClients)),
		valued("--wait-timeout", pair(&m.waitMillis, "-", maxRatio)),
		flag("--distinct-client-seed", &m.distinct),
		flag("--randomize", &m.randomize),
		valued("--command", func(value string) error {
			m.commands = append(m.commands, memtierCommand{text: value, pattern: "R", ratio: 1})
			return nil
		}),
		valued("--command-ratio", ofLast(func(c *memtierCommand, value string) error { return whole(&c.ratio, 0, maxRatio)(value) })),
		valued("--command-key-pattern", ofLast(func(c *memtierCommand, value string) error {
			if c.pattern = value; len(value) != 1 || !strings.Contains(keyPatterns, value) {
				return errors.New("want one of the letters R, G, Z, S and P")
			}
			return nil
		})),
		flag("--transaction", &m.oneKey),
		lacking("--clients-start --clients-step --step-duration",
			"loadgen keeps its number of clients; -- --connect-ramp 10s connects them gradually, and loadgen sweep compares numbers"),
		lacking("--monitor-input --monitor-pattern", "loadgen replay FILE sends a MONITOR log"),
		lacking("--scan-incremental-iteration --scan-incremental-max-iterations", "requests cannot use the cursor of an earlier answer"),
	}
}

// keyPatterns holds the letters of memtier_benchmark's key patterns.
const keyPatterns = "RGZSP"

func (m *memtier) dataOptions() []option {
	return []option{
		valued("--key-prefix", text(&m.prefix)),
		valued("--key-minimum", whole(&m.firstKey, 0, math.MaxInt64/2)),
		valued("--key-maximum", whole(&m.lastKey, 1, math.MaxInt64/2)),
		valued("--key-pattern", func(value string) error {
			if len(value) != 3 || value[1] != ':' || !strings.Contains(keyPatterns, value[:1]) || !strings.Contains(keyPatterns, value[2:]) {
				return errors.New("want SET:GET, each one of the letters R, G, Z, S and P")
			}
			m.pattern = value
			m.hasOwnKeys = true
			return nil
		}),
		valued("--key-stddev", positive(&m.stddev)),
		valued("--key-median", positive(&m.median)),
		valued("--key-zipf-exp", positive(&m.zipf)),
		valued("-d --data-size", func(value string) error {
			m.emptyValues = value == "0"
			return whole(&m.size, 0, workloads.MaxValueBytes)(value)
		}),
		valued("--data-size-range", pair(&m.sizeRange, "-", workloads.MaxValueBytes)),
		valued("--data-size-list", text(&m.sizeList)),
		valued("--data-size-pattern", func(value string) error {
			if m.sizePattern = value; value != "R" && value != "S" {
				return errors.New("want R or S")
			}
			return nil
		}),
		valued("--data-offset", whole(&m.offset, 0, 1<<29-1)),
		flag("-R --random-data", &m.randomData),
		valued("--expiry-range", pair(&m.expiry, "-", math.MaxUint32)),
		lacking("--data-import --data-verify --verify-only --generate-keys --no-expiry",
			"loadgen does not read memcached's dumps; -- --value-lines FILE takes values from a file"),
	}
}

// chooseFamily applies -4 and -6, as far as that needs no name server.
func (m *memtier) chooseFamily() error {
	address, err := netip.ParseAddr(m.Server.Host)
	switch {
	case m.family == "" || err == nil && address.Is4() == (m.family == "4"):
	case m.Server.Host == "localhost":
		m.Server.Host = map[string]string{"4": "127.0.0.1", "6": "::1"}[m.family]
	default:
		return fmt.Errorf("-%s is not supported with the host %.60q: give its IPv%s address", m.family, m.Server.Host, m.family)
	}
	return nil
}

// check returns an error if options contradict each other.
func (m *memtier) check() error {
	sizes := 0
	for _, given := range []bool{m.size > 0, m.sizeRange[1] > 0, m.sizeList != ""} {
		if given {
			sizes++
		}
	}
	switch {
	case (m.requests > 0 || m.allKeys) && m.seconds > 0:
		return errors.New("--requests and --test-time exclude each other")
	case m.firstKey > m.lastKey || m.lastKey-m.firstKey >= workloads.MaxKeys:
		return fmt.Errorf("--key-minimum %d and --key-maximum %d: want 1 to %d keys", m.firstKey, m.lastKey, int64(workloads.MaxKeys))
	case m.median != 0 && (m.median < float64(m.firstKey) || m.median > float64(m.lastKey)):
		return errors.New("--key-median must lie between --key-minimum and --key-maximum")
	case m.stddev > float64(m.lastKey-m.firstKey+1):
		return errors.New("--key-stddev is not supported above the number of keys: use --key-pattern R:R, which is nearly the same")
	case sizes > 1:
		return errors.New("--data-size, --data-size-range and --data-size-list exclude each other")
	case m.offset > 0 && m.expiry[1] > 0:
		return errors.New("--data-offset and --expiry-range exclude each other")
	case m.clients*m.Threads > maxClients:
		return fmt.Errorf("--clients %d in each of %d threads: want at most %d together", m.clients, m.Threads, maxClients)
	case strings.Contains(m.pattern, "P") && m.pattern != "P:P":
		return errors.New("--key-pattern: P is only possible as P:P")
	case m.Cluster && m.multiGet > 0:
		return errors.New("--multi-key-get is not possible with --cluster-mode, since the keys lie in several slots")
	}
	return nil
}
