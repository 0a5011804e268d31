package main

import (
	"os"
	"path/filepath"
	"testing"

	"slotbench/internal/testkit"
	"slotbench/results"
)

// TestCalibrate measures null responders, which do no work, and checks the file
// with the results.
func TestCalibrate(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	flags := []string{"--keys", "500", "--nodes", "1", "--quiet"}
	p := start(t, append([]string{"calibrate", "--trial", "50ms", "--out", "mine.json"}, flags...)...)
	if code := p.wait(); code != exitOK {
		t.Fatalf("exit %d:\n%s", code, p.stderr.String())
	}
	text, err := os.ReadFile(filepath.Join(p.dir, "mine.json"))
	if err != nil {
		t.Fatal(err)
	}
	c, err := results.ParseCalibration(text)
	if err != nil || c.CeilingPerSec <= 0 || len(c.Floors) == 0 {
		t.Errorf("calibration %+v, %v", c, err)
	}
}
