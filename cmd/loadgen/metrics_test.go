package main

import (
	"io"
	"strings"
	"testing"

	"slotbench/internal/app/run/promexport"
)

// TestMetricsAddress checks that an unusable address is a usage error, and is
// reported before anything begins.
func TestMetricsAddress(t *testing.T) {
	m, err := promexport.Serve("127.0.0.1:0", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	for _, address := range []string{m.Addr(), "nonsense", "127.0.0.1:99999"} {
		var stderr strings.Builder
		if code := execute([]string{"run", "--out", t.TempDir(), "--metrics", address}, io.Discard, &stderr); code != exitUsage || !strings.Contains(stderr.String(), "--metrics "+address) {
			t.Errorf("%s: exit %d, %s", address, code, stderr.String())
		}
	}
}
