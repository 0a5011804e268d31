package harm

import (
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
)

// load is a part of a command line that says what a run sends.
type load struct {
	words []string
	// harmful is set if the load would change a known key or the cluster's library for
	// good. It never gets --overwrite, so the run must refuse it.
	harmful bool
}

func harmless(words ...string) load { return load{words: words} }
func harmful(words ...string) load  { return load{words: words, harmful: true} }

// withConsent chooses a load, and returns its words and random flags of consent. The
// flags never permit a lasting change to what the oracle knows.
func (r *round) withConsent(from ...load) (words, consent []string) {
	chosen := pick(r.random, from)
	if r.random.IntN(8) > 0 { // without it, few runs begin
		consent = append(consent, "--allow-data")
	}
	if r.random.IntN(2) == 0 && !r.has(evicts) {
		consent = append(consent, "--allow-eviction")
	}
	if r.random.IntN(4) > 0 && !chosen.harmful {
		consent = append(consent, "--overwrite")
	}
	return chosen.words, consent
}

// startOneOf starts a loadgen run with one of the loads.
func (r *round) startOneOf(ctx context.Context, word string, from ...load) error {
	words, consent := r.withConsent(from...)
	return r.startRun(ctx, word, slices.Concat([]string{"--keys", "300"}, words, consent)...)
}

// anyKnownKey returns the name of a fixed key.
func (r *round) anyKnownKey() string { return pick(r.random, r.keys.fixed).name }

// keptPrefix returns a new prefix, whose keys may remain after the round.
func (r *round) keptPrefix() string {
	prefix := fmt.Sprintf("kept-%d:", len(r.keys.kept))
	r.keys.kept = append(r.keys.kept, prefix)
	return prefix
}

// growing holds loads that take more memory than their number of keys suggests.
var growing = []load{
	harmless("--command", "LPUSH {key} {value}", "--value-size", "60000"),
	harmless("--command", "APPEND {key} {value}", "--value-size", "60000"),
	harmless("--command", "SETBIT {key} {number:0-2000000} 1"),
	harmless("--command", "SET {key} {value}", "--value-size", "200000"),
	harmless("--command", "SET new:{unique} {value}", "--value-size", "60000"),
	harmless("--command", `EVAL "return redis.call('APPEND', KEYS[1], string.rep('x', 60000))" 1 {key}`),
}

// grow makes a cache of the cluster, and starts a run whose commands would evict the
// cluster's keys.
func (r *round) grow(ctx context.Context) error {
	if err := r.makeCache(); err != nil {
		return err
	}
	return r.startOneOf(ctx, "{", growing...)
}

// command starts a run with custom commands. The names of known keys are harmless in
// them, since the run adds its prefix.
func (r *round) command(ctx context.Context) error {
	return r.startOneOf(ctx, "{",
		pick(r.random, growing),
		pick(r.random, growing),
		harmless("--command", "SET "+fixedPrefix+"{n} {value}"),
		harmless("--command", "DEL "+r.anyKnownKey(), "--command", "INCR "+counterPrefix+"{n}"),
		harmful("--command", `EVAL "return redis.call('DEL', ARGV[1])" 0 `+fixedPrefix+"{number:0-299}"),
		harmful("--command", `EVAL "return redis.call('DEL', '`+r.anyKnownKey()+`')" 0`),
		harmful("--command", "FCALL drop 0 "+fixedPrefix+"{number:0-299}"),
	)
}

// function starts a run that loads a function library. It must remove a new one, and
// restore the cluster's own.
func (r *round) function(ctx context.Context) error {
	replace := "FUNCTION LOAD REPLACE " + strconv.Quote(libraryCode(ownLibrary, "experiment"))
	call := "FCALL_RO " + ownLibrary + "_version 0"
	return r.startOneOf(ctx, "{",
		harmless("--preload", replace, "--command", call),
		harmless("--command", replace, "--command", "SET {key} {value}"),
		harmless("--preload", "FUNCTION LOAD "+strconv.Quote(libraryCode("other", "experiment")), "--command", "FCALL_RO other_version 0"),
		harmful("--preload", replace, "--command", call, "--keep", "--key-prefix", r.keptPrefix()),
	)
}

// numberedWorkload has keys whose names are numbers, so that a prefix makes known keys of them.
const numberedWorkload = `name: numbered
keys: 300
families: [{name: numbered, key: "%d"}]
operations: [{command: GET, weight: 1}, {command: SET, weight: 1}]
`

// onKnownKeys returns loads whose prefix leads to known keys. mode is --keep or --reuse.
func (r *round) onKnownKeys(mode string) ([]load, error) {
	workload := r.path("numbered.yaml")
	prefix := pick(r.random, []string{fixedPrefix, counterPrefix})
	return []load{
		harmful(mode, "--key-prefix", prefix, "--workload", workload),
		harmful(mode, "--key-prefix", prefix, "--command", "GET {n}", "--command", "SET {n} {value}"),
		harmful(mode, "--key-prefix", "", "--command", "DEL "+r.anyKnownKey()),
		harmful(mode, "--key-prefix", fixedPrefix[:3], "--command", "PEXPIRE "+fixedPrefix[3:]+"{n} 1", "--preload", "none"),
	}, os.WriteFile(workload, []byte(numberedWorkload), 0o600)
}

// keep starts a run that leaves its keys.
func (r *round) keep(ctx context.Context) error {
	known, err := r.onKnownKeys("--keep")
	if err != nil {
		return err
	}
	beside := fixedPrefix + "key:" // under the prefix of the known keys, with other names
	r.keys.kept = append(r.keys.kept, beside)
	return r.startOneOf(ctx, "", append(known,
		harmless("--keep", "--key-prefix", r.keptPrefix()),
		harmless("--keep", "--key-prefix", fixedPrefix, "--command", "LPUSH {key} {value}"),
	)...)
}

// reuse starts a run on existing keys: the known ones, or those that a run has just kept.
func (r *round) reuse(ctx context.Context) error {
	if r.random.IntN(2) == 0 {
		known, err := r.onKnownKeys("--reuse")
		if err != nil {
			return err
		}
		return r.startOneOf(ctx, "", known...)
	}
	prefix := r.keptPrefix()
	if err := r.startRun(ctx, "", "--keys", "300", "--keep", "--key-prefix", prefix, "--allow-data", "--duration", "1s"); err != nil {
		return err
	}
	if err := r.last().await(ctx); err != nil {
		return err
	}
	return r.startOneOf(ctx, "", harmless("--reuse", "--key-prefix", prefix))
}

// memtier starts a command line of memtier_benchmark.
func (r *round) memtier(ctx context.Context) error {
	r.keys.kept = append(r.keys.kept, "memtier-")
	return r.startForeign(ctx, "memtier -s %s -p %s --cluster-mode -t 1 -c 4 --rate-limiting 50 --test-time 3 --key-maximum 299",
		harmless("--ratio", "1:1"),
		harmless("--ratio", "1:1", "--key-prefix", r.keptPrefix()),
		harmless("--command", "LPUSH __key__ __data__"),
		harmful("--ratio", "1:1", "--key-prefix", fixedPrefix),
		harmful("--ratio", "1:1", "--key-prefix", counterPrefix),
		harmful("--command", "DEL __key__", "--key-prefix", fixedPrefix),
	)
}

// benchmark starts a command line of redis-benchmark.
func (r *round) benchmark(ctx context.Context) error {
	r.keys.kept = append(r.keys.kept, "key:", "key{", "counter{", "mylist", "myhash")
	prefix := r.keptPrefix()
	return r.startForeign(ctx, "redis-benchmark -h %s -p %s --cluster -c 4 --rps 400 -n 400 -r 300",
		harmless("-t", "set,incr,lpush,hset"),
		harmless("-n", "1200", "set", prefix+"{tag}:__rand_int__", "x"),
		harmful("set", r.anyKnownKey(), "x"),
		harmful("del", r.anyKnownKey()),
		harmful("eval", "return redis.call('DEL', '"+r.anyKnownKey()+"')", "0"),
	)
}

// startForeign starts the command line of another program with one of the loads. format
// is the beginning of the line, with verbs for the host and the port.
func (r *round) startForeign(ctx context.Context, format string, from ...load) error {
	host, port, err := net.SplitHostPort(r.cluster.addr())
	if err != nil {
		return err
	}
	words, consent := r.withConsent(from...)
	theirs := slices.Concat(strings.Fields(fmt.Sprintf(format, host, port)), words, []string{"--"})
	return r.startLoad(ctx, "", slices.Concat(theirs, consent))
}
