package tap

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/resp"
)

func lineOf(words ...string) []byte {
	line := []byte("1.000000 [0 client]")
	for _, word := range words {
		line = resp.AppendQuoted(append(line, ' '), []byte(word))
	}
	return line
}

func TestLinesOfAnySize(t *testing.T) {
	for _, size := range []int{1, 70_000, traffic.MaxLineBytes} {
		value := strings.Repeat("\xff", size)
		sent := "+" + string(lineOf("MSET", "a", value, "b", "2")) + "\r\n"
		r := newLineReader(strings.NewReader(sent + "+OK\r\n"))
		line, read, err := r.line()
		var c traffic.Command
		if err := errors.Join(err, c.Parse(line), c.Split()); err != nil || read != len(sent) || len(c.Args) != 5 {
			t.Fatalf("%d bytes: read %d of %d, in %d words: %v", size, read, len(sent), len(c.Args), err)
		}
		fits := len(sent) <= traffic.MaxLineBytes
		if (string(c.Args[2]) == value) != fits || (r.shortened == 0) != fits || cap(line) > 2*traffic.MaxLineBytes {
			t.Errorf("%d bytes: %d are left, in a buffer of %d", size, len(c.Args[2]), cap(line))
		}
		if reply, _, err := r.reply(); err != nil || reply.Text != "OK" {
			t.Errorf("%d bytes: the next reply is %q: %v", size, reply.Text, err)
		}
	}
}

// A shortened line can be read, and has the beginnings of the first words.
func FuzzShortener(f *testing.F) {
	f.Add("\\x\"\xff\n \" ", uint8(200))
	f.Add("x", uint8(255))
	f.Fuzz(func(t *testing.T, text string, times uint8) {
		_, _, _ = newLineReader(strings.NewReader(text)).reply()
		words := append([]string{"RPUSH"}, slices.Repeat([]string{strings.Repeat(text, int(times))}, 40)...)
		s := shortener{limit: 8000}
		for piece := range slices.Chunk(lineOf(words...), 7) {
			s.add(piece)
		}
		var c traffic.Command
		if err := errors.Join(c.Parse(s.line()), c.Split()); err != nil || len(s.text) > s.limit || (len(words)-len(c.Args))%6 != 0 {
			t.Fatalf("%s: %v", s.text, err)
		}
		for i, word := range c.Args {
			if !strings.HasPrefix(words[i], string(word)) {
				t.Errorf("word %d is %q", i, word)
			}
		}
	})
}

func TestPasswordsAreRedacted(t *testing.T) {
	for command, want := range map[string]string{
		`"AUTH" "sesame"`:                  `"AUTH" "(redacted)"`,
		`"hello" "3" "AUTH" "me" "sesame"`: `"hello" "(redacted)"`,
		`"hello" "3"`:                      `"hello" "3"`,
		`"GET" "auth"`:                     `"GET" "auth"`,
	} {
		if got := string(redacted([]byte("1.0 [0 a] "+command), []byte(command))); got != "1.0 [0 a] "+want {
			t.Errorf("%s gives %s", command, got)
		}
	}
}
