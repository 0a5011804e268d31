package inspect

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/redisclient"
)

// words splits text at spaces. A ~ stands for a space within a word.
func words(text string) []any {
	return lists.Map(strings.Fields(text), func(word string) any { return strings.ReplaceAll(word, "~", " ") })
}

func TestLogEntriesKeepNoValue(t *testing.T) {
	for line, want := range map[string]LogEntry{
		"set cart:7 secret":                     {Command: "SET", Key: "cart:7"},
		"KEYS user:*":                           {Command: "KEYS", Key: "user:*"},
		"config set requirepass secret":         {Command: "CONFIG SET"},
		"EVAL secret 1 k secret":                {Command: "EVAL", Key: "k"},
		"EVAL secret 0 secret":                  {Command: "EVAL"},
		"evalsha 0123456789abcdef 1 k secret":   {Command: "EVALSHA", Key: "k", Script: "01234567"},
		"FCALL rank 1 k secret":                 {Command: "FCALL", Key: "k", Script: "rank"},
		"memory usage k":                        {Command: "MEMORY USAGE", Key: "k"},
		"PUBLISH news secret":                   {Command: "PUBLISH"},
		"MODULE.COMMAND secret":                 {Command: "MODULE.COMMAND"},
		"MSET k secret ...(100-more-arguments)": {Command: "MSET", Key: "k"},
	} {
		want.ID, want.Second, want.Amount, want.ClientAddr, want.ClientName = 7, 100, 20, "10.0.0.1:5", "worker"
		got := parseLog([]any{[]any{int64(7), int64(100), int64(20), words(line), "10.0.0.1:5", "worker"}})
		if len(got) != 1 || got[0] != want {
			t.Errorf("%s: got %+v, want %+v", line, got, want)
		}
	}
}

func TestKeyPatternHidesWhatMayNameAUser(t *testing.T) {
	for key, want := range map[string]string{
		"cart:alice": "cart:*", "{user:7}:feed": "{user:*", "page/alice": "page/*",
		"alice": "", "alice@example.com:cart": "", "4711:cart": "", ":x": "", strings.Repeat("f", 32) + ":x": "",
	} {
		if got := (LogEntry{Key: key}).KeyPattern(); got != want {
			t.Errorf("the pattern of %q is %q, want %q", key, got, want)
		}
	}
}

// FuzzActivityReplies builds nested replies from text: each line is a row, in which a tab
// separates the fields and a space the words of a list.
func FuzzActivityReplies(f *testing.F) {
	f.Add("1\t2\t3\tEVAL x 5 k\taddr\tname\nfork\t1\t2\t3")
	f.Add("1\t2\t3\t4\tXREAD STREAMS a\n1\t2")
	f.Add("1\t2\t3\tEVAL x num_cmds:~0 tx_mode:~1 1 k")
	f.Fuzz(func(t *testing.T, text string) {
		var rows []any
		for line := range strings.Lines(text) {
			row := lists.Map(strings.Split(line, "\t"), func(field string) any {
				if strings.Contains(field, " ") {
					return words(field)
				}
				return field
			})
			parseTime(row)
			rows = append(rows, row)
		}
		parseLatencyEvents(rows)
		for _, e := range parseLog(rows) {
			if pattern := e.KeyPattern(); !strings.HasPrefix(e.Key, strings.TrimSuffix(pattern, "*")) {
				t.Errorf("the pattern of %q is %q", e.Key, pattern)
			}
		}
	})
}

// TestActivityHasEachEntryOnce lets a real server log every command.
func TestActivityHasEachEntryOnce(t *testing.T) {
	addr := peer.Redis7.Start(t, "--slowlog-log-slower-than", "0", "--slowlog-max-len", "1000") // it lacks COMMANDLOG
	other := peer.Dial(t, addr)
	client := redisclient.New(redisclient.Options{Addr: addr})
	defer client.Close()
	reader := NewActivityReader(client)
	written := 0
	for _, writes := range []int{2, 0, 1, 40} {
		var want []string
		for range writes {
			written++
			want = append(want, fmt.Sprint("k", written))
			other.Text("SET", want[len(want)-1], "v")
		}
		a, _, err := reader.Read(t.Context())
		if err != nil || a.ServerTime.IsZero() || a.Info.Subfields("cmdstat_set").Int("calls") != int64(written) {
			t.Fatalf("error %v, time %v, statistics of SET %q", err, a.ServerTime, a.Info["cmdstat_set"])
		}
		sets := slices.DeleteFunc(a.Entries[SourceSlowLog], func(e LogEntry) bool { return e.Command != "SET" })
		if got := lists.Map(sets, func(e LogEntry) string { return e.Key }); !slices.Equal(got, want) {
			t.Errorf("new entries %q, want %q", got, want)
		}
	}
	if reader.Refused(SourceLargeReplies) == nil || strings.Count(other.Text("INFO", "errorstats"), "errorstat_") != 1 {
		t.Errorf("COMMANDLOG was not noted as refused, or other commands failed: %s", other.Text("INFO", "errorstats"))
	}
}

func TestActivityHidesRenamedCommands(t *testing.T) {
	addr := peer.Start(t, "--slowlog-log-slower-than", "0", "--rename-command", "KEYS", "s3.cret")
	other := peer.Dial(t, addr)
	other.Text("s3.cret", "*")
	other.Text("DBSIZE")
	client := redisclient.New(redisclient.Options{Addr: addr})
	defer client.Close()
	a, _, err := NewActivityReader(client).Read(t.Context())
	got := lists.Map(a.Entries[SourceSlowLog], func(e LogEntry) string { return e.Command })
	if err != nil || slices.Contains(got, "S3.CRET") || !slices.Contains(got, Renamed) || !slices.Contains(got, "DBSIZE") {
		t.Errorf("commands %q, error %v", got, err)
	}
}
