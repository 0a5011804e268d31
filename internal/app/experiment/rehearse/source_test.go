package rehearse

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
)

func TestAPartOfAClusterIsNotRehearsed(t *testing.T) {
	for name, c := range map[string]struct{ first, last, of int }{
		"the first": {0, 0, 3}, "the middle one": {1, 1, 3}, "one of four": {2, 2, 4}, "two of three": {1, 2, 3},
	} {
		table := []byte("key,bytes\n")
		for i := range 300 {
			key := fmt.Appendf(nil, "user:%d", i)
			if node := int(slot.Of(key)) * c.of / int(slot.DefaultCount); c.first <= node && node <= c.last {
				table = fmt.Appendf(table, "%s,%d\n", key, 100+i)
			}
		}
		path := filepath.Join(t.TempDir(), "keys.csv")
		if err := os.WriteFile(path, table, 0o600); err != nil {
			t.Fatal(err)
		}
		_, err := (&Experiment{Inputs: []string{path}, From: c.of, To: 5}).readSource(t.Context(), silent{})
		if err == nil || !strings.Contains(err.Error(), "covers only the slots") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
