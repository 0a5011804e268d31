package rollbacklog

import (
	"os"
	"strings"
	"testing"
)

func TestOnlyInterruptedBalancersAreNamed(t *testing.T) {
	t.Chdir(t.TempDir())
	const begun = `{"event":"begin","schema":2,"run":"a"}` + "\n" + `{"event":"move","step":1,"slots":"1-36"}` + "\n"
	for name, text := range map[string]string{"killed": begun, "ended": begun + `{"event":"done","step":1}` + "\n", "other": "{}\n"} {
		if err := os.WriteFile(name+".jsonl", []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if got := InterruptedBalancers(); len(got) != 1 || !strings.Contains(got[0], "killed.jsonl") {
		t.Errorf("got %q", got)
	}
}
