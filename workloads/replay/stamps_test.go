package replay

import (
	"bufio"
	"fmt"
	"strings"
	"testing"
)

// TestMonitorStamps reads evenly spaced requests, with times as each server writes
// them. Redis's times all end in 6 too.
func TestMonitorStamps(t *testing.T) {
	for _, c := range []struct {
		server, format string
		first, step    int64 // in microseconds
	}{
		{"Dragonfly", "%d.%d6", 0, 9001},
		{"Dragonfly", "%d.%d6", 331408, 11000},
		{"Dragonfly", "%d.%d6", 10000, 10}, // all have six digits
		{"Redis", "%d.%06d", 6, 9000},
		{"Redis", "%d.%06d", 100006, 9001},
	} {
		const requests = 300
		var log strings.Builder
		for i := range int64(requests) {
			micros := c.first + i*c.step
			fmt.Fprintf(&log, c.format+" [0 127.0.0.1:35936] \"GET\" \"plain\"\n", micros/1e6, micros%1e6)
		}
		in := &input{}
		if err := in.open(bufio.NewReader(strings.NewReader(log.String())), &Options{}); err != nil {
			t.Fatal(err)
		}
		for i := range int64(requests) {
			if record, err := in.reader.Next(); err != nil || record.Nanos != 1000*(c.first+i*c.step) {
				t.Fatalf("%s from %d µs: request %d is %+v, %v", c.server, c.first, i, record, err)
			}
		}
	}
}
