package shell

import (
	"os/exec"
	"testing"
)

// TestShellReadsOneWord lets a real shell print what it has read.
func TestShellReadsOneWord(t *testing.T) {
	for _, text := range []string{"", "plain:1", "a b", "it's", "*", "$HOME", "a\nb", "`x`", `\"`, "~", "#", "{a,b}", "é"} {
		for _, word := range []string{Quote(text), Word(text)} {
			out, err := exec.Command("sh", "-c", "printf '[%s]' "+word).Output()
			if err != nil || string(out) != "["+text+"]" {
				t.Errorf("%q as %s: the shell read %q, %v", text, word, out, err)
			}
		}
	}
	if got := Word("cart:1"); got != "cart:1" {
		t.Errorf("Word quotes a plain text: %s", got)
	}
}

func TestPathIsNoFlag(t *testing.T) {
	for path, want := range map[string]string{"-o d$x.md": "'./-o d$x.md'", "-": "-", "runs/-a": "runs/-a"} {
		if got := Path(path); got != want {
			t.Errorf("Path(%q) = %s, want %s", path, got, want)
		}
	}
}
