package keyset

import (
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
)

func TestJoinedLogs(t *testing.T) {
	of := evenRequests(1, 8, 30_000).of
	for name, test := range map[string]struct {
		logs  []requests
		kinds []notice.Kind
	}{
		"the same time":       {[]requests{of(0, 0, 2), of(1, 0, 2), of(2, 0, 2)}, nil},
		"one was resumed":     {[]requests{of(0, 0, 1), of(0, 1, 2), of(1, 0, 2), of(2, 0, 2)}, nil},
		"one is longer":       {[]requests{of(0, 0, 4), of(1, 0, 2), of(2, 0, 2)}, []notice.Kind{DifferentTimes}},
		"one after the other": {[]requests{of(0, 0, 1), of(1, 2, 3), of(2, 4, 7)}, []notice.Kind{DifferentTimes}},
		"one is there twice":  {[]requests{of(0, 0, 2), of(1, 0, 2), of(2, 0, 2), of(2, 0, 2)}, []notice.Kind{Overlap}},
	} {
		t.Run(name, func(t *testing.T) {
			joined := strings.Join(lists.Map(test.logs, requests.primary), "")
			want := countByNode(slices.Concat(test.logs...))
			expectRequests(t, writeLogs(t, joined), Options{}, want, test.kinds...)
			expectRequests(t, []string{"-"}, Options{Stdin: strings.NewReader(joined)}, want, test.kinds...)
		})
	}
}
