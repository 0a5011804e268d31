package balance

import (
	"os"
	"path/filepath"
	"testing"

	"slotbench/targets/admin"
)

func TestOnlyABalanceLogIsCutShort(t *testing.T) {
	begin := string((&admin.MoveLine{Event: admin.EventBegin, Schema: admin.MoveLogSchema, Run: "a"}).Append(nil))
	for _, c := range []struct {
		before, after string
		refused       bool
	}{
		{before: ""},
		{before: begin[:5]},
		{before: begin[:len(begin)-3]},
		{before: begin + `{"event":"mo`, after: begin},
		{before: "a note", refused: true},
		{before: "a note\n", refused: true},
		{before: `{"moves":[]}`, refused: true},
		{before: `{"event":"beginning"}`, refused: true},
	} {
		path := filepath.Join(t.TempDir(), "log")
		if err := os.WriteFile(path, []byte(c.before), 0o600); err != nil {
			t.Fatal(err)
		}
		log, err := openAuditLog(path)
		if err == nil {
			err = log.file.Close()
		}
		want := c.after
		if c.refused {
			want = c.before
		}
		if got, _ := os.ReadFile(path); (err != nil) != c.refused || string(got) != want {
			t.Errorf("%q became %q, want %q; %v", c.before, got, want, err)
		}
	}
}
