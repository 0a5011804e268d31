package command_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
)

// measured matches the durations in INFO commandstats, which differ from run to
// run.
var measured = regexp.MustCompile(`usec=\d+,usec_per_call=[\d.]+`)

// TestCountersAsRedis compares the command and error counts in INFO
// with Redis's.
func TestCountersAsRedis(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	commands := [][]string{
		{"GET", "k"}, {"GET", "k"}, {"SET", "k", "v"}, {"GET"}, {"LPUSH", "k", "x"}, {"NOSUCH"},
		{"EVALSHA", strings.Repeat("0", 40), "0"}, {"EVALSHA", strings.Repeat("1", 40), "1", "k"}, {"EVAL", "return 1", "x"},
		{"EVAL", "return redis.call('get', KEYS[1])", "1", "k"},
	}
	inCluster := [][]string{{"GET", "other"}, {"SET", "other", "v"}, {"MGET", "k", "other"}, {"GET", "k"}}
	countersOf := func(addr string, cluster bool) (counters []string) {
		c := peer.Dial(t, addr)
		if cluster {
			c.Text("CLUSTER", "ADDSLOTS", "7629") // the key k is in this slot
			c.Text("CONFIG", "SET", "cluster-require-full-coverage", "no")
			c.Await("cluster_state:ok", "CLUSTER", "INFO")
		}
		c.Text("CONFIG", "RESETSTAT")
		for _, args := range commands {
			c.Do(args...)
		}
		if cluster {
			for _, args := range inCluster {
				c.Do(args...)
			}
		}
		for line := range strings.Lines(c.Text("INFO", "commandstats") + c.Text("INFO", "errorstats")) {
			if strings.Contains(line, "usec=0,") && !strings.Contains(line, "calls=0,usec") {
				t.Errorf("%s: got usec=0 for a command that was called: %s", addr, line)
			}
			if !strings.Contains(line, "config") && !strings.Contains(line, "cluster|") {
				counters = append(counters, measured.ReplaceAllString(strings.TrimSpace(line), "usec"))
			}
		}
		return counters
	}
	for _, cluster := range []bool{false, true} {
		options := []string{}
		if cluster {
			options = []string{"--cluster-enabled", "yes"}
		}
		want := countersOf(peer.Redis7.Start(t, options...), cluster)
		got := countersOf(startNode(t, cluster), cluster)
		for _, line := range want {
			if !strings.Contains("\n"+strings.Join(got, "\n")+"\n", "\n"+line+"\n") {
				t.Errorf("cluster %v: Redis's line %q is missing from slotbench's INFO:\n%s", cluster, line, strings.Join(got, "\n"))
			}
		}
	}
}

// TestLatencyTrackingAsRedis compares INFO latencystats after the setting
// latency-tracking was switched off.
func TestLatencyTrackingAsRedis(t *testing.T) {
	oracle(t, false, `
		CONFIG GET latency-tracking
		CONFIG SET latency-tracking no
		CONFIG RESETSTAT
		SET k v
		GET k
		INFO latencystats
		LATENCY HISTOGRAM
		CONFIG SET latency-tracking maybe
		CONFIG SET latency-tracking yes
		CONFIG GET latency-tracking
		`)
}

// TestInfoHasRedisFields checks that INFO has each field that Redis's INFO has,
// since monitoring programs read them. It makes an exception for a few fields
// that make no sense for this server.
func TestInfoHasRedisFields(t *testing.T) {
	t.Parallel()
	const without = " atomicvar_api gcc_version expired_stale_perc reply_buffer_expands reply_buffer_shrinks used_cpu_sys_main_thread used_cpu_user_main_thread mem_cluster_links "
	fields := func(addr string) (names []string) {
		c := peer.Dial(t, addr)
		c.Text("SET", "k", "v", "EX", "100")
		for line := range strings.Lines(c.Text("INFO", "everything")) {
			if name, _, _ := strings.Cut(strings.TrimSpace(line), ":"); name != "" {
				names = append(names, name)
			}
		}
		return names
	}
	ours := fields(startNode(t, false))
	for _, name := range fields(peer.Redis7.Start(t, "--databases", "1")) {
		if !slices.Contains(ours, name) && !strings.Contains(without, " "+name+" ") {
			t.Errorf("INFO lacks %s", name)
		}
	}
}
