package command

import (
	"bytes"
	"strings"
	"testing"
)

func TestSlowLogHidesSecretParameters(t *testing.T) {
	for _, name := range []string{"requirepass", "MasterAuth", "primaryauth", "tls-key-file-pass"} {
		line := "CONFIG SET hz 5 " + name
		got := trimmed(&Command{full: "config|set"}, bytes.Fields([]byte(line+" secret")))
		if strings.Join(got, " ") != line+" (redacted)" {
			t.Errorf("the slow log has %q", got)
		}
	}
}
