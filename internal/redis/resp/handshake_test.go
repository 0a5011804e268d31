package resp

import (
	"fmt"
	"strings"
	"testing"
)

const (
	idA = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
	idB = "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
)

// TestHandshake replays conversations. Lines with "<" are the primary's replies,
// the others are the replica's commands. The last line is the result.
func TestHandshake(t *testing.T) {
	plain := SyncIntroduction{Port: 7001}
	changes := SyncIntroduction{ChangesOnly: true}
	secret := SyncIntroduction{Port: 7001, Password: "pw", User: "ann", AnnounceIP: "10.0.0.9"}
	for _, c := range []struct {
		name   string
		self   SyncIntroduction
		id     string
		offset int64
		want   string
	}{
		{"a first sync", plain, "", 0, `
PING
< +PONG
REPLCONF listening-port 7001
< +OK
REPLCONF capa eof capa psync2
< +OK
REPLCONF version 9.0.0
< -ERR Unrecognized REPLCONF option: version
PSYNC ? -1
< +FULLRESYNC ` + idA + ` 100
full ` + idA + ` 100`},
		{"changes only", changes, "", 0, `
PING
< +PONG
REPLCONF capa eof capa psync2
< +OK
REPLCONF version 9.0.0
< -ERR Unrecognized REPLCONF option: version
REPLCONF rdb-filter-only 
< +OK
PSYNC ? -1
< +FULLRESYNC ` + idA + ` 100
full ` + idA + ` 100`},
		{"a password, an address, a partial sync", secret, idA, 100, `
PING
< -NOAUTH Authentication required.
AUTH ann pw
< +OK
REPLCONF listening-port 7001
< +OK
REPLCONF ip-address 10.0.0.9
< +OK
REPLCONF capa eof capa psync2
< +OK
REPLCONF version 9.0.0
< -ERR Unrecognized REPLCONF option: version
PSYNC ` + idA + ` 101
< +CONTINUE
partial  0`},
		{"a partial sync with a new replication ID", plain, idA, 0, `
PING
< +PONG
REPLCONF listening-port 7001
< -ERR unknown command 'REPLCONF'
REPLCONF capa eof capa psync2
< -ERR unknown command 'REPLCONF'
REPLCONF version 9.0.0
< -ERR unknown command 'REPLCONF'
PSYNC ` + idA + ` 1
< +CONTINUE ` + idB + `
partial ` + idB + ` 0`},
		{"a wrong password", SyncIntroduction{Password: "pw"}, "", 0, `
PING
< -NOAUTH Authentication required.
AUTH pw
< -WRONGPASS invalid username-password pair or user is disabled.
error the primary refuses masteruser and masterauth: "-WRONGPASS invalid username-password pair or user is disabled."`},
		{"a primary that rejects PING", plain, "", 0, `
PING
< -ERR unknown command
error the primary answers PING with "-ERR unknown command"`},
	} {
		h := SyncHandshake{SyncIntroduction: c.self, ID: c.id, Offset: c.offset}
		var got strings.Builder
		say := h.Start()
		for _, line := range strings.Split(c.want, "\n") {
			answer, isAnswer := strings.CutPrefix(line, "< ")
			if !isAnswer {
				continue
			}
			fmt.Fprintf(&got, "\n%s\n< %s", strings.Join(say, " "), answer)
			next, g, err := h.Answered(answer)
			switch {
			case err != nil:
				fmt.Fprintf(&got, "\nerror %v", err)
			case next != nil:
			case g.Full:
				fmt.Fprintf(&got, "\nfull %s %d", g.ID, g.Offset)
			default:
				fmt.Fprintf(&got, "\npartial %s %d", g.ID, g.Offset)
			}
			say = next
		}
		if got.String() != c.want {
			t.Errorf("%s:%s\nwant:%s", c.name, got.String(), c.want)
		}
	}
}

func TestAnswersToPSYNC(t *testing.T) {
	for _, c := range []struct{ asked, line, want string }{
		{"", "+CONTINUE", "error"}, // the replica has no data to continue
		{"", "+FULLRESYNC " + idA + " -1", "error"},
		{"", "+FULLRESYNC " + idA[1:] + " 1", "error"},
		{"", "+FULLRESYNC " + idA, "error"},
		{"", "+FULLRESYNC " + idA + " 0", "{true " + idA + " 0}"},
		{idA, "+CONTINUE x", "error"},
		{idA, "+CONTINUE " + idB, "{false " + idB + " 0}"},
		{idA, "-NOMASTERLINK Can't SYNC while not connected with my master", "error"},
		{idA, "-LOADING Redis is loading the dataset in memory", "error"},
		{idA, "-ERR unknown command 'PSYNC'", "error"},
		{idA, "  ", "error"},
	} {
		h := SyncHandshake{ID: c.asked, sent: "PSYNC"}
		_, g, err := h.Answered(c.line)
		got := fmt.Sprint(g)
		if err != nil {
			got = "error"
		}
		if got != c.want {
			t.Errorf("PSYNC with ID %q, reply %q: got %s (%v), want %s", c.asked, c.line, got, err, c.want)
		}
	}
}

// FuzzHandshake checks that the handshake ends whatever a primary replies, and
// that the replica can use every grant.
func FuzzHandshake(f *testing.F) {
	f.Add("+PONG\n+OK\n+OK\n+FULLRESYNC "+idA+" 7", "")
	f.Add("+PONG\n+OK\n+OK\n+CONTINUE "+idB, idA)
	f.Fuzz(func(t *testing.T, answers, id string) {
		h := SyncHandshake{ID: id}
		h.Start()
		said := 1
		for _, line := range strings.Split(answers, "\n") {
			next, g, err := h.Answered(line)
			if err != nil {
				return
			}
			if next == nil {
				if g.Offset < 0 || g.Full && !isID(g.ID) || !g.Full && id == "" {
					t.Fatalf("a replica with ID %q accepted the unusable grant %+v", id, g)
				}
				return
			}
			said++
			if said > 7 {
				t.Fatalf("the replica sent %q as command number %d; want at most 7 commands", next, said)
			}
		}
	})
}
