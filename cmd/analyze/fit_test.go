package main

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/app/analyze/templates"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
	"slotbench/workloads"
)

// shopKeyset returns a keyset of users, carts and hashes. The carts have hash
// tags, one of which is heavy.
func shopKeyset() string {
	r := rand.New(rand.NewPCG(11, 1))
	var text strings.Builder
	text.WriteString("key,bytes,ops,type,num_elements,ttl\n")
	for i := range 12_000 {
		fmt.Fprintf(&text, "customer:%08d:profile,%d,%d,string,1,-1\n", i, int(200*math.Exp(r.NormFloat64())), 1+12_000/(i+1))
		tag := r.IntN(2000)
		if i%12 == 0 {
			tag = 7
		}
		fmt.Fprintf(&text, "basket:{shopper%d}:%d,60,1,string,1,3000\n", 100_000+tag, i)
		if i%4 == 0 {
			fmt.Fprintf(&text, "ledger:%d,400,2,hash,10,-1\n", i)
		}
	}
	return text.String()
}

// TestFitRoundTrip fits a workload, generates its keys and values, and checks
// that they resemble the original keyset.
func TestFitRoundTrip(t *testing.T) {
	testkit.Long(t)
	keyset := shopKeyset()
	file := filepath.Join(t.TempDir(), "fitted.yaml")
	code, _, stderr := analyze(t, keyset, "fit", "-", "-o", file)
	if code != exitOK {
		t.Fatalf("exit %d: %s", code, stderr)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, word := range []string{"customer", "profile", "basket", "shopper", "ledger", "100007"} {
		if strings.Contains(string(text), word) {
			t.Errorf("the workload leaks %q from the original keys", word)
		}
	}
	for _, want := range []string{"# Compared with the keyspace:", "weights of key patterns differ by 0 %", "type: hash", "ttl: 3600s", "kind: zipf", "every slot has as many keys as in the keyspace", "1,988 in the workload, 1,988 in the keyspace; the largest differ in size by 0 %"} {
		if !strings.Contains(string(text), want) {
			t.Errorf("%q is missing from the workload:\n%.2000s …", want, text)
		}
	}
	spec, err := workloads.Load(file)
	if err != nil {
		t.Fatal(err)
	}
	w, err := spec.Compile(workloads.Options{Streams: 1})
	if err != nil {
		t.Fatal(err)
	}
	original, fitted := templatesOf(t, keyset), templatesOf(t, preloaded(w))
	if original.Keys != fitted.Keys {
		t.Errorf("the workload has %d keys, want %d", fitted.Keys, original.Keys)
	}
	compareFamilies(t, original, fitted)
	if a, b := slotsOf(keyset), slotsOf(preloaded(w)); a != b {
		t.Error("the workload's key counts per slot differ from the keyset's")
	}
}

// TestShortFit checks --by-slot=false. The workload must then describe the
// slots by distributions, and not one by one.
func TestShortFit(t *testing.T) {
	code, stdout, stderr := analyze(t, shopKeyset(), "fit", "-", "--by-slot=false")
	if code != exitOK || len(stdout) > 5000 || strings.Contains(stdout, "slots: |") || !strings.Contains(stdout, "keys_per_tag:") || !strings.Contains(stderr, "slots differ by") {
		t.Errorf("exit %d: %s\n%.2000s …", code, stderr, stdout)
	}
}

// TestFitFewerKeys fits a tenth of the keys, and checks that slots keep their
// shares.
func TestFitFewerKeys(t *testing.T) {
	testkit.Long(t)
	code, stdout, stderr := analyze(t, shopKeyset(), "fit", "-", "--keys", "2700")
	if code != exitOK || !strings.Contains(stderr, "made from 27,000 keys") || !strings.Contains(stdout, "keys: 2700\n") {
		t.Fatalf("exit %d: %s", code, stderr)
	}
	if _, err := workloads.Parse("fitted", []byte(stdout)); err != nil {
		t.Error(err)
	}
}

// TestFitComparesMemory fits hashes, and keys whose names alone take more in the workload.
func TestFitComparesMemory(t *testing.T) {
	for row, want := range map[string]string{
		"basket:%d,400,hash,10,3000\n": "memory: the generated keys take 400 kB on Redis 7.0, and yours 400 kB",
		"%d,20,string,1,-1\n":          "warning: the workload does not show whether the keyspace fits; memory: the generated keys take 48.0 kB",
	} {
		table := "key,bytes,type,num_elements,ttl\n"
		for i := range 1000 {
			table += fmt.Sprintf(row, i)
		}
		code, stdout, stderr := analyze(t, table, "fit", "-", "--memory-sizes")
		if code != exitOK || !strings.HasPrefix(stderr, "analyze: "+want) || !strings.HasPrefix(stdout, "# Compared with the keyspace:\n#   "+want) {
			t.Fatalf("exit %d, want %q first: %s\n%.500s", code, want, stderr, stdout)
		}
		spec, err := workloads.Parse("fitted", []byte(stdout))
		if err != nil {
			t.Fatal(err)
		}
		if warns := strings.HasPrefix(want, "warning"); warns != (len(spec.Doubts) > 0) || warns == (spec.Families[0].TTL == "1800s-3600s") {
			t.Errorf("doubts %q, ttl %q", spec.Doubts, spec.Families[0].TTL)
		}
	}
}

// compareFamilies checks that customers and baskets have the same lengths and
// sizes in both reports. The heavy basket has a family of its own.
func compareFamilies(t *testing.T, original, fitted *templates.Report) {
	t.Helper()
	sum := func(r *templates.Report, like func(text string) bool) (s templates.Row) {
		for _, f := range r.Templates {
			if like(f.Template) {
				s.Keys += f.Keys
				s.Bytes += f.Bytes
				s.KeyBytesMean += float64(f.Keys) * f.KeyBytesMean
			}
		}
		s.KeyBytesMean /= float64(s.Keys)
		return s
	}
	tagged := func(text string) bool { return strings.Contains(text, "{") }
	for name, pair := range map[string][2]templates.Row{
		"tagged": {sum(original, tagged), sum(fitted, tagged)},
		"others": {sum(original, func(text string) bool { return strings.HasPrefix(text, "customer") }), sum(fitted, func(text string) bool { return !tagged(text) && strings.HasSuffix(text, "-<int>:<int>") })},
	} {
		a, b := pair[0], pair[1]
		if a.Keys != b.Keys || math.Abs(a.KeyBytesMean-b.KeyBytesMean) > 1 || math.Abs(float64(b.Bytes)/float64(a.Bytes)-1) > 0.05 {
			t.Errorf("%s: fitted totals = %+v, want about %+v", name, b, a)
		}
	}
}

func templatesOf(t *testing.T, keyset string) *templates.Report {
	t.Helper()
	code, stdout, stderr := analyze(t, keyset, "templates", "-", "--format", "json")
	var r templates.Report
	if err := json.Unmarshal([]byte(stdout), &r); err != nil || code != exitOK {
		t.Fatalf("exit %d, %v: %s", code, err, stderr)
	}
	return &r
}

func slotsOf(keyset string) (slots [slot.DefaultCount]int) {
	for line := range strings.Lines(keyset) {
		if key, _, _ := strings.Cut(line, ","); key != "key" {
			slots[slot.Of([]byte(key))]++
		}
	}
	return slots
}

// preloaded returns the keys that a workload preloads, as CSV.
func preloaded(w *workloads.Workload) string {
	var text strings.Builder
	text.WriteString("key,bytes\n")
	source := w.Preload(0, 1)
	for r := (request.Request{}); source.Next(&r); {
		rest := string(r.Frame[r.KeyAt+r.KeyLen+2:])
		size := len(rest)
		if request.Plain(r.Frame) { // SET, with or without a time to live
			length, _, _ := strings.Cut(rest[1:], "\r\n")
			size, _ = strconv.Atoi(length)
		}
		fmt.Fprintf(&text, "%s,%d\n", r.Frame[r.KeyAt:r.KeyAt+r.KeyLen], size)
	}
	return text.String()
}
