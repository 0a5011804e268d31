package compat

import (
	"bytes"
	"regexp"
	"strings"
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"

	"slotbench/results"
)

// printed returns what a line prints after a run of one second, in which each operation has 50
// requests of 2 ms. Spaces are reduced to one.
func printed(t *testing.T, line string, operations ...string) string {
	t.Helper()
	translation, err := translate(line)
	if err != nil {
		t.Fatal(err)
	}
	times := func(n int64) (results.Latency, string) {
		h := hdrhistogram.New(1, results.MaxNanos, 3)
		_ = h.RecordValues(2e6, n)
		text, _ := h.Encode(hdrhistogram.V2CompressedEncodingCookieBase)
		return results.Latency{Count: n, Min: 2000, Mean: 2000, Max: 2000}, string(text)
	}
	rec := &results.Record{Config: results.Config{Connections: 1, Threads: 1, Requests: translation.Runs[0].Spec.Run.Requests}}
	rec.Totals.Seconds = 1
	for _, name := range operations {
		op := results.Operation{Name: name, Requests: 50}
		op.Response, op.ResponseHDR = times(50)
		rec.Operations = append(rec.Operations, op)
		rec.Totals.Succeeded += 50
	}
	rec.Totals.Response, rec.Totals.ResponseHDR = times(rec.Totals.Succeeded)
	var out bytes.Buffer
	if translation.Program == MemtierProgram {
		err = translation.Output.WriteMemtier(&out, []*results.Record{rec})
	} else {
		err = translation.WriteTest(&out, 0, rec, true)
	}
	if err != nil {
		t.Fatal(err)
	}
	return regexp.MustCompile(" +").ReplaceAllString(out.String(), " ")
}

func wantParts(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("no %q in:\n%s", part, text)
		}
	}
}

func TestOutputCountsTheCommandsOfTransactions(t *testing.T) {
	const transaction = " --command multi --command 'get a' --command-ratio 2 --command exec"
	wantParts(t, printed(t, "m -t 1 -c 1 -n 251 --command ping"+transaction, "PING", "MULTI"),
		"251 Requests per client", "Pings 50.00 2.0", "Multis 50.00 2.0", "Gets 100.00 2.0", "Execs 50.00 2.0", "Totals 250.00 2.0")
	wantParts(t, printed(t, "v -n 350 -- multi ; get a ; exec ; multi ; 2 get b ; exec", "MULTI", "MULTI 4"),
		"350 requests completed", "(cumulative count 350)", "350.00 requests per second")
	for pipeline, warns := range map[string]bool{"1": true, "4": false} {
		if translation, err := translate("m --pipeline " + pipeline + transaction); err != nil || translation.Notices.Has(transactionInOnePiece) != warns {
			t.Errorf("--pipeline %s: error %v, or a warning is not %v", pipeline, err, warns)
		}
	}
}

func TestShowConfig(t *testing.T) {
	text := printed(t, "m --show-config --debug --expiry-range 1-2 -a secret -R", "GET")
	wantParts(t, text, "server = localhost\nport = 6379\n", "sni = (null)\nout_file = (null)\nclient_stats = (null)\n", "debug = 1\n",
		"random_data = yes\n", "expiry_range = 1-2\n", "authenticate = xxxxx\n", "json-out-file = (null)\nprint-all-runs = no\n1 Threads")
	if n := strings.Count(text, " = "); n != 53 {
		t.Errorf("%d options, want the original's 53", n)
	}
}
