package command

import (
	"fmt"
	"testing"
)

// BenchmarkHashesAndSets runs hash and set commands on many small keys, and on
// one large key. For comparison, it also runs GET and SET on the same number of
// keys.
func BenchmarkHashesAndSets(b *testing.B) {
	const keys = 1 << 14
	for _, shape := range []struct{ name, prepare, line string }{
		{"SET", "", "SET k:%d value"},
		{"GET", "SET k:%d value", "GET k:%d"},
		{"HSET10", "HSET k:%d" + fields(10, "value"), "HSET k:%d" + fields(10, "value")},
		{"HSET1", "HSET k:%d" + fields(10, "value"), "HSET k:%d field5 other5"},
		{"HGET", "HSET k:%d" + fields(10, "value"), "HGET k:%d field7"},
		{"HGETALL", "HSET k:%d" + fields(10, "value"), "HGETALL k:%d"},
		{"SADDSmall", "SADD k:%d a b c", "SADD k:%d a"},
		{"SISMEMBERSmall", "SADD k:%d a b c", "SISMEMBER k:%d a"},
		{"SADDLarge", "SADD big element:%012d", "SADD big element:%012d"},
		{"SISMEMBERLarge", "SADD big element:%012d", "SISMEMBER big element:%012d"},
	} {
		b.Run(shape.name, func(b *testing.B) {
			x := newTestContext(b, nil)
			lines := make([][][]byte, keys)
			for i := range lines {
				if shape.prepare != "" {
					x.run(fmt.Sprintf(shape.prepare, i))
				}
				lines[i] = words(fmt.Sprintf(shape.line, i))
			}
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				if x.runArgs(lines[i*7919%keys], 100) != Done || x.Out[0] == '-' {
					b.Fatalf("the command failed or did not finish; reply %q", x.Out)
				}
			}
		})
	}
}
