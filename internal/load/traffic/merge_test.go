package traffic

import (
	"bufio"
	"strings"
	"testing"
)

func TestMergeKeepsRequestsWhole(t *testing.T) {
	const primary = `5.000100 [0 a:1] "EVAL" "text" "0"
5.000300 [0 lua] "GET" "k"
5.000400 [0 a:1] "MULTI"
5.000500 [0 a:1] "INCR" "k"
5.000700 [0 a:1] "EXEC"
a bad line
5.000900 [0 a:1] "GET" "k"
`
	const dragonfly = `2.2006 [0 b:1] "GET" "x"
2.6006 [0 b:1] "GET" "y"
`
	const want = `5.000100 [0 a:1] "EVAL" "text" "0"
5.000300 [0 lua] "GET" "k"
5.000300 [0 b:1] "GET" "x"
5.000400 [0 a:1] "MULTI"
5.000500 [0 a:1] "INCR" "k"
5.000700 [0 a:1] "EXEC"
a bad line
5.000700 [0 b:1] "GET" "y"
5.000900 [0 a:1] "GET" "k"
`
	var got strings.Builder
	out := bufio.NewWriter(&got)
	err := Merge(out, []Source{
		{Log: strings.NewReader(primary)},
		{Log: strings.NewReader("")},
		{Log: strings.NewReader(dragonfly), Stamps: StampsFrom(true), ShiftMicros: 3e6},
	})
	if err != nil || out.Flush() != nil || got.String() != want {
		t.Errorf("%v; got\n%s", err, &got)
	}
}
