package value

import (
	"fmt"
	"math/rand/v2"
	"testing"
)

func filled(n int) (*SortedSet, [][]byte) {
	s, members := NewSortedSet(), make([][]byte, n)
	rnd := rand.New(rand.NewPCG(1, 1))
	for i := range members {
		members[i] = fmt.Appendf(nil, "member:%08d", i)
		s.Put(members[i], rnd.Float64()*1e6)
	}
	return s, members
}

// BenchmarkSortedSet measures each operation with 1,000 members and with
// 1,000,000.
func BenchmarkSortedSet(b *testing.B) {
	for _, size := range []int{1000, 1_000_000} {
		s, members := filled(size)
		rnd := rand.New(rand.NewPCG(2, 2))
		member := func() []byte { return members[rnd.IntN(size)] }
		for name, run := range map[string]func(){
			"Score": func() {
				if _, ok := s.Score(member()); !ok {
					b.Fatal("an existing member was not found")
				}
			},
			"Rank": func() {
				if _, ok := s.Rank(member()); !ok {
					b.Fatal("an existing member was not found")
				}
			},
			"Move": func() { s.Put(member(), rnd.Float64()*1e6) },
			"RemoveAdd": func() {
				m := member()
				s.Remove(m)
				if added, _ := s.Put(m, rnd.Float64()*1e6); !added {
					b.Fatal("Put reports that a removed member exists")
				}
			},
			"Range10": func() {
				n := 0
				s.EachFrom(s.RankOfScore(rnd.Float64()*9e5, false), false, func([]byte, float64) bool { n++; return n < 10 })
			},
		} {
			b.Run(fmt.Sprintf("%s/%d", name, size), func(b *testing.B) {
				for b.Loop() {
					run()
				}
			})
		}
		b.Run(fmt.Sprintf("BytesBeyondMember/%d", size), func(b *testing.B) {
			for b.Loop() {
				s.Bytes()
			}
			b.ReportMetric(float64(s.Bytes())/float64(size)-15, "B/member")
		})
	}
}
