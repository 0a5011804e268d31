package storedline

import (
	"slices"
	"testing"

	"slotbench/internal/text/shell"
)

func TestRewrite(t *testing.T) {
	const same = ""
	for stored, want := range map[string]string{
		"sweep --rounds 3 --warm-up=1s --output a":         "sweep --runs 3 --warmup=1s --out a",
		"run --slo p99<1ms":                                "run --gate p99<1ms",
		"capacity --slo p99<1ms":                           same,
		"memtier -- --output a":                            same,
		"run --server-arg 'io-engine io_uring'":            "run --server-arg 'io-engine epoll'",
		"run --migrate-at 0.07":                            "run --event 'at=7% migrate slots=100'",
		"run --migrate=9 -c 4 --migrate-at 0.25":           "run -c 4 --event 'at=25% migrate slots=9'",
		"sweep --vary migrate-at=.8,.2 --migrate 9":        "sweep --vary 'event=at=20% migrate slots=9,at=80% migrate slots=9'",
		"sweep --vary=migrate=1,2 --migrate-at .2":         "sweep --vary 'event=at=20% migrate slots=1,at=20% migrate slots=2'",
		"versus a 'b --migrate 9 --migrate-at .2'":         `versus a "b --event 'at=20% migrate slots=9'"`,
		"versus a 'b --migrate 9' --migrate-at .2":         same,
		"sweep --vary migrate=1,2 --vary migrate-at=.2,.8": same,
		"run --migrate 9":                                  same,
	} {
		if want == same {
			want = stored
		}
		line, _ := shell.Split(stored)
		words, _ := shell.Split(want)
		if got := Rewrite(line, 100); !slices.Equal(got, words) {
			t.Errorf("%s: got %q, want %q", stored, got, words)
		}
	}
}
