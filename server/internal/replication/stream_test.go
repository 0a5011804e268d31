package replication

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/resp"
)

// recorder is an Applier that only records the commands.
type recorder struct{ ran []string }

func (n *recorder) Paused(func()) bool { return false }

func (n *recorder) Apply(args [][]byte, size int) []byte {
	n.ran = append(n.ran, string(bytes.Join(args, []byte(" "))))
	if string(args[0]) == "XADD" {
		return []byte("-ERR unknown command 'XADD'\r\n")
	}
	return []byte("+OK\r\n")
}

func (n *recorder) Expect([][][]byte) {}

func (n *recorder) Together(do func()) { do() }

// feed passes bytes to a stream, in randomly sized pieces of at most maxBytes.
func feed(s *stream, sent []byte, maxBytes int, random *rand.Rand) error {
	for len(sent) > 0 {
		n := copy(s.room(), sent[:min(len(sent), 1+random.IntN(maxBytes))])
		sent = sent[n:]
		if err := s.take(n); err != nil {
			return err
		}
	}
	return nil
}

func commands(lines ...string) (sent []byte) {
	for _, line := range lines {
		sent = resp.AppendCommand(sent, strings.Fields(line)...)
	}
	return sent
}

func TestStreamRunsAndRecordsEverything(t *testing.T) {
	large := "SET large " + strings.Repeat("x", 3*streamBytes)
	lines := []string{"SELECT 0", "SET a 1", "PING", "MULTI", "INCR a", large, "EXEC", "replconf getack *", "DEL a", large, "SET b 2"}
	sent := commands(lines...)
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		var notes recorder
		var journal []byte
		s := stream{applier: &notes, record: func(p []byte) {
			if open := strings.LastIndex(string(p), "MULTI"); open > strings.LastIndex(string(p), "EXEC") {
				t.Errorf("seed %d: an unfinished transaction was added to the journal", seed)
			}
			journal = append(journal, p...)
		}}
		if err := feed(&s, sent, 1<<(seed+1), random); err != nil {
			t.Fatal(err)
		}
		want := slices.DeleteFunc(slices.Clone(lines), func(line string) bool {
			return slices.Contains([]string{"SELECT 0", "PING", "replconf getack *"}, line)
		})
		if !slices.Equal(notes.ran, want) {
			t.Errorf("seed %d: ran %.200q; want all commands except SELECT, PING and REPLCONF", seed, notes.ran)
		}
		if !bytes.Equal(journal, sent) || !s.wantsAck {
			t.Errorf("seed %d: the journal got %d of %d bytes, and wantsAck = %v; want an exact copy and true", seed, len(journal), len(sent), s.wantsAck)
		}
		if cap(s.buf) > 2*streamBytes {
			t.Errorf("seed %d: the buffer still holds %d bytes; want it to have shrunk", seed, cap(s.buf))
		}
	}
}

func TestStreamEndsAtAnUnsupportedCommand(t *testing.T) {
	for sent, want := range map[string]string{
		"SELECT 3":   `this server cannot run the primary's SELECT "3": it has only database 0`,
		"XADD s * a": `this server cannot run the primary's "XADD": ERR unknown command 'XADD'`,
	} {
		var journal []byte
		s := stream{applier: new(recorder), record: func(p []byte) { journal = append(journal, p...) }}
		before := commands("SET a 1")
		err := feed(&s, append(bytes.Clone(before), commands(sent, "SET b 1")...), 1000, rand.New(rand.NewPCG(1, 1)))
		var diverged errDiverged
		if !errors.As(err, &diverged) || err.Error() != want {
			t.Errorf("%s: %v, want %s", sent, err, want)
		}
		if !bytes.Equal(journal, before) {
			t.Errorf("%s: the journal has %q, want only the command before it", sent, journal)
		}
	}
}

// FuzzStream checks that the result does not depend on how the input is split
// into reads.
func FuzzStream(f *testing.F) {
	f.Add(commands("SET a 1", "MULTI", "SET b 1", "EXEC", "PING"), uint64(1))
	f.Add([]byte("SET a 1\r\n*1\r\n$4\r\nEXEC\r\n"), uint64(2))
	f.Fuzz(func(t *testing.T, sent []byte, seed uint64) {
		run := func(most int) (string, string) {
			var notes recorder
			var journal []byte
			s := stream{applier: &notes, record: func(p []byte) { journal = append(journal, p...) }}
			err := feed(&s, bytes.Clone(sent), most, rand.New(rand.NewPCG(seed, 0)))
			return string(journal), fmt.Sprintf("%q %v", notes.ran, err)
		}
		whole, ran := run(len(sent) + 1)
		parts, ranInParts := run(3)
		if whole != parts || ran != ranInParts {
			t.Fatalf("results for %q differ\nfed at once: %s\nfed in parts: %s", sent, ran, ranInParts)
		}
	})
}
