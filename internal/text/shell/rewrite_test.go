package shell

import (
	"os"
	"strings"
	"testing"
)

func TestALineGetsOtherFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, name := range []string{"a1.rdb", "a2.rdb", "b1.rdb", "c d.rdb"} {
		if err := os.WriteFile(name, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	line := Line{"analyze", "keys", "--match", "user:*", "keys", "more", "--details"}
	for _, c := range []struct{ args, files, want, asPattern string }{
		{"keys", "a2.rdb,a1.rdb", "a*.rdb more", "'a*.rdb' more"},
		{"more", "a1.rdb", "keys a1.rdb", "keys a1.rdb"},
		{"more", "a2.rdb,b1.rdb", "keys a2.rdb b1.rdb", "keys '{a2.rdb,b1.rdb}'"},
		{"keys,more", "c d.rdb", "'c d.rdb'", "'{c d.rdb}' more"},
	} {
		args, files := strings.Split(c.args, ","), strings.Split(c.files, ",")
		for got, want := range map[string]string{line.WithFiles(args, files): c.want, line.WithPattern(args[0], files): c.asPattern} {
			if want = "analyze keys --match 'user:*' " + want + " --details"; got != want {
				t.Errorf("got %s, want %s", got, want)
			}
		}
	}
	if got := line.WithFiles([]string{"other"}, []string{"a1.rdb"}); got != "" {
		t.Errorf("got %s for an argument that the line lacks", got)
	}
}

func TestACommandBetweenBackticksStaysOnOneLine(t *testing.T) {
	const command = "`./loadgen copy a.rdb redis://new:6379`"
	text := "Nothing was copied. To copy it, run " + command + "."
	if spans := InlineCommands(text); len(spans) != 1 || text[spans[0][0]:spans[0][1]] != command {
		t.Errorf("got the spans %v of %q", spans, text)
	}
}

func TestWithReplacesAFlag(t *testing.T) {
	line := Line{"loadgen", "--rate=5", "local:redis --rate 7", "--rate", "6", "--rates", "8"}
	if got, want := Join(line.With("--rate", "9")), "loadgen 'local:redis --rate 7' --rates 8 --rate 9"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if line[1] != "--rate=5" {
		t.Errorf("the original has become %q", line)
	}
}
