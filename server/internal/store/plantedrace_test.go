//go:build race

package store

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
)

const plantVariable = "SLOTBENCH_PLANT_RACE"

// TestPlantedRace checks that the race detector catches misuse of a value.
// It starts another process, which reads a value after Unlock while another
// goroutine writes the value.
func TestPlantedRace(t *testing.T) {
	if os.Getenv(plantVariable) != "" {
		plantRace()
		return
	}
	child := exec.Command(os.Args[0], "-test.run", "^TestPlantedRace$")
	child.Env = append(os.Environ(), plantVariable+"=1")
	out, err := child.CombinedOutput()
	if err == nil || !strings.Contains(string(out), "DATA RACE") {
		t.Fatalf("the race detector missed the planted race: %v\n%s", err, out)
	}
}

// plantRace reads a value after Unlock, which is forbidden.
func plantRace() {
	a := NewArena(slot.MinCount, 1)
	key := []byte("k")
	with(a, "k", 0, func(table Table) { table.Set(key, Entry{Type: String, Value: []byte("before")}) })
	var kept []byte
	with(a, "k", 0, func(table Table) {
		e, _ := table.Get(key)
		kept = e.Value
	})
	wrote := make(chan struct{})
	go func() {
		with(a, "k", 0, func(table Table) { table.Set(key, Entry{Type: String, Value: []byte("after!")}) })
		close(wrote)
	}()
	sum := byte(0)
	for _, b := range kept {
		sum += b
	}
	<-wrote
	_ = sum
}
