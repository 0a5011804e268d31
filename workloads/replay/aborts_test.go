package replay

import (
	"os"
	"path/filepath"
	"testing"
)

func TestSurveyCountsAbortedTransactions(t *testing.T) {
	const log = `1.000000 [0 a:1] "WATCH" "k"
1.100000 [0 a:1] "MULTI"
1.100001 [0 a:1] "DECR" "k"
1.100002 [0 a:1] "EXEC"
1.200000 [0 a:1] "WATCH" "k"
1.300000 [0 b:1] "DECR" "k"
1.400000 [0 a:1] "MULTI"
1.400001 [0 a:1] "EXEC"
1.500000 [0 b:1] "MULTI"
1.600000 [0 b:1] "GET" "k"
1.600001 [0 b:1] "EXEC"
`
	path := filepath.Join(t.TempDir(), "monitor.log")
	if err := os.WriteFile(path, []byte(log), 0o600); err != nil {
		t.Fatal(err)
	}
	survey, err := NewSurvey(t.Context(), Options{Files: []string{path}})
	if err != nil {
		t.Fatal(err)
	}
	if survey.Aborted != 1 || survey.Transactions != 3 {
		t.Errorf("%d of %d transactions were aborted, want 1 of 3", survey.Aborted, survey.Transactions)
	}
}
