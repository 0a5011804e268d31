package keyset

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
)

// TestEstimatedSizesOfCollections holds the estimates for short and long collections of
// every type against MEMORY USAGE, and those for pending entries against used_memory.
func TestEstimatedSizesOfCollections(t *testing.T) {
	addr := peer.Redis7.Start(t) // the tolerance holds for its allocations
	conn := peer.Dial(t, addr)
	r := rand.New(rand.NewPCG(1, 2))
	want := map[string]float64{}
	for _, shape := range []struct{ elements, bytes int }{{3, 4000}, {100, 10}, {3000, 40}} {
		for _, form := range []string{"HSET _ f# $", "SADD _ $#", "SADD _ #", "ZADD _ # $#", "RPUSH _ $", "XADD _ * data $"} {
			name := fmt.Sprint(form, shape)
			var commands [][]string
			for i := range shape.elements {
				value := strings.Repeat("v", shape.bytes/2+r.IntN(shape.bytes))
				words := strings.Fields(strings.NewReplacer("#", strconv.Itoa(i), "$", value).Replace(form))
				words[1] = name
				commands = append(commands, words)
			}
			conn.Send(commands...)
			for range commands {
				conn.Receive()
			}
			bytes, _ := conn.Value("MEMORY", "USAGE", name, "SAMPLES", "0").Int()
			want[name] = float64(bytes)
		}
	}
	for name, id := range map[string]string{"pending, dense": "1-#", "pending, sparse": "#000-1"} {
		var commands [][]string
		for i := range 2000 {
			commands = append(commands, []string{"XADD", name, strings.Replace(id, "#", strconv.Itoa(i+1), 1), "a", "1"})
		}
		commands = append(commands, []string{"XGROUP", "CREATE", name, "g", "0"}, []string{"XREADGROUP", "GROUP", "g", "c", "STREAMS", name, ">"})
		conn.Send(commands...)
		for range commands {
			conn.Receive()
		}
	}
	want["pending, dense"] = 2000 * (11 + 85) // an entry, and what it adds while it is pending
	want["pending, sparse"] = 2000 * (13 + 148)
	for denied, tolerance := range map[string]float64{"-memory": 0.25, "-memory -dump": 0.35} {
		conn.Text(strings.Fields("ACL SETUSER reader reset on >word ~* +@read " + denied)...)
		seen := 0
		visit := func(k *Key) {
			seen++
			if truth := want[string(k.Text)]; math.Abs(float64(k.Bytes)-truth) > tolerance*truth {
				t.Errorf("%s: %s has %d bytes, want about %.0f", denied, k.Text, k.Bytes, truth)
			}
		}
		options := Options{ByLength: true, Visit: func() func(*Key) { return visit }}
		s, err := Read(t.Context(), []string{"redis://reader:word@" + addr + "/0"}, options)
		if err != nil || seen != len(want) || s.BytesVariance == 0 {
			t.Fatalf("%s: %d of %d keys, with variance %g: %v", denied, seen, len(want), s.BytesVariance, err)
		}
	}
}
