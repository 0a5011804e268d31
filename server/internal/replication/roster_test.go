package replication

import (
	"fmt"
	"strings"
	"testing"

	"slotbench/server/internal/command"
)

// TestRoster runs transcripts. Each line has a time in seconds, some events, an
// arrow, and the work that the roster must return then.
func TestRoster(t *testing.T) {
	usual := PrimarySettings{Diskless: true, DelaySeconds: 5, PingSeconds: 10, TimeoutSeconds: 60, BacklogTTLSeconds: 100}
	for _, c := range []struct {
		name       string
		settings   func(*PrimarySettings)
		transcript string
	}{
		{"replicas that connect within the delay share a snapshot", nil, `
			0 join 1 eof      -> newline 1, ping
			1                 -> newline 1
			4 join 2 eof      -> newline 1 2
			5                 -> sync 1 2 with EOF marker, newline 1 2
			6 join 3 eof      -> newline 1 2 3
			7 receiving 1 2   -> newline 3
			9 online 1 2      -> newline 3
			10                -> newline 3, ping
			11 synced         -> sync 3 with EOF marker, newline 3`},
		{"enough replicas end the delay", func(s *PrimarySettings) { s.DelayReplicas = 2 }, `
			0 join 1 eof      -> newline 1, ping
			1 join 2 eof      -> sync 1 2 with EOF marker, newline 1 2`},
		{"a disk-based sync starts at once and serves all waiting replicas", nil, `
			0 join 1 eof      -> newline 1, ping
			1 join 2          -> sync 1 2, newline 1 2
			2 preparing 1 2   -> newline 1 2
			3 receiving 1 2   -> nothing`},
		{"the snapshot goes to a file if diskless sync is off", func(s *PrimarySettings) { s.Diskless = false }, `
			0 join 1 eof      -> sync 1, newline 1, ping`},
		{"replicas that need no keys get a snapshot without keys", func(s *PrimarySettings) { s.DelaySeconds = 0 }, `
			0 join 1 eof empty, join 2 eof, join 3 eof empty -> sync 1 3 with EOF marker without keys, newline 1 2 3, ping
			1 online 1 3, synced -> sync 2 with EOF marker, newline 2`},
		{"silent replicas are dropped, except old ones, which send no acknowledgements", func(s *PrimarySettings) { s.PingSeconds = 1000 }, `
			0 online 1 2 3 old -> ping
			30 hear 2          -> nothing
			60                 -> nothing
			61                 -> drop 1
			61 leave 1         -> nothing
			90                 -> nothing
			91                 -> drop 2`},
		{"the backlog is released one TTL after the last replica leaves", func(s *PrimarySettings) { s.PingSeconds = 1000 }, `
			0                  -> nothing
			200                -> nothing
			200 online 1, online 2 -> ping
			210 leave 1        -> nothing
			220 leave 2        -> nothing
			320                -> nothing
			321                -> release
			321 online 1       -> nothing`},
		{"a TTL of 0 keeps the backlog forever", func(s *PrimarySettings) { s.BacklogTTLSeconds = 0 }, `
			0 online 1, leave 1 -> nothing
			100000000           -> nothing`},
		{"writes need replicas that keep up", func(s *PrimarySettings) { s.MinReplicas, s.MinReplicasLag, s.PingSeconds = 2, 10, 1000 }, `
			0                  -> few
			1 join 1           -> sync 1, newline 1, ping, few
			2 online 1 2       -> nothing
			12                 -> nothing
			13                 -> few
			14 hear 1 2        -> nothing
			15 leave 2         -> few`},
	} {
		t.Run(c.name, func(t *testing.T) {
			settings := usual
			if c.settings != nil {
				c.settings(&settings)
			}
			r := new(roster)
			for _, line := range strings.Split(strings.TrimSpace(c.transcript), "\n") {
				input, want, _ := strings.Cut(line, "->")
				var second int64
				if _, err := fmt.Sscan(input, &second); err != nil {
					t.Fatal(err)
				}
				_, events, _ := strings.Cut(strings.TrimSpace(input), " ")
				for _, event := range strings.Split(events, ",") {
					play(t, r, strings.Fields(event), startMillis+second*1000)
				}
				if got := r.step(settings, startMillis+second*1000).String(); got != strings.TrimSpace(want) {
					t.Errorf("%s-> %s, want%s", input, got, want)
				}
			}
		})
	}
}

// startMillis is the Unix time in milliseconds at which each transcript begins.
const startMillis = 1_000_000_000_000

// play passes an event of a transcript to the roster.
func play(t *testing.T, r *roster, words []string, nowMillis int64) {
	if len(words) == 0 {
		return
	}
	phases := map[string]phase{"join": waiting, "preparing": preparing, "receiving": receiving, "online": online}
	var named []*member
	var last command.Replica
	for _, word := range words[1:] {
		switch word {
		case "eof":
			named[len(named)-1].Marked = true
		case "empty":
			named[len(named)-1].Empty = true
		case "old":
			named[len(named)-1].Old = true
		default:
			if _, err := fmt.Sscan(word, &last.ID); err != nil {
				t.Fatal(err)
			}
			if _, enters := phases[words[0]]; enters && r.find(last.ID) == nil {
				r.join(last, waiting, nowMillis)
			}
			named = append(named, r.find(last.ID))
		}
	}
	switch words[0] {
	case "synced":
		r.syncing = false
	case "leave":
		r.leave(last.ID, nowMillis)
	case "hear":
		for _, m := range named {
			m.heardMillis = nowMillis
		}
	default:
		p, known := phases[words[0]]
		if !known {
			t.Fatalf("unknown event %q", words[0])
		}
		for _, m := range named {
			m.phase = p
			m.heardMillis = nowMillis
		}
	}
}

// String formats the tasks as in the transcripts.
func (t tasks) String() string {
	var due []string
	add := func(name string, ids []int64) {
		if len(ids) > 0 {
			due = append(due, name+" "+strings.Trim(fmt.Sprint(ids), "[]"))
		}
	}
	add("sync", t.sync)
	if len(t.sync) > 0 && t.mark {
		due[0] += " with EOF marker"
	}
	if len(t.sync) > 0 && t.empty {
		due[0] += " without keys"
	}
	add("newline", t.keepAlive)
	if t.ping {
		due = append(due, "ping")
	}
	add("drop", t.drop)
	if t.release {
		due = append(due, "release")
	}
	if t.tooFew {
		due = append(due, "few")
	}
	if len(due) == 0 {
		return "nothing"
	}
	return strings.Join(due, ", ")
}
