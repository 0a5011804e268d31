package plan

import (
	"testing"
)

func TestCLIOptions(t *testing.T) {
	for url, want := range map[string]string{
		"nodes.txt": "", "redis://h:1": "", "redis://:secret@h:1": " -a PASSWORD", "rediss://me:secret@h:1": " --tls --user 'me' -a PASSWORD",
	} {
		if got := cliOptions(url); got != want {
			t.Errorf("cliOptions(%q) = %q, want %q", url, got, want)
		}
	}
}
