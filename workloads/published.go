package workloads

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/typed"
	"slotbench/internal/load/popularity"
	"slotbench/internal/text/human"
)

// Published holds the numbers that a workload's source gives. [Workload.ComparePublished] lists them
// next to those of the generated requests. Shares are in percent, and nil means unknown.
type Published struct {
	// Mix holds the shares of the operations by name. "SET" also stands for "SET new".
	Mix        map[string]float64 `yaml:"mix,omitempty"`
	KeyBytes   *float64           `yaml:"key_bytes,omitempty"`   // mean over the different keys
	ValueBytes *float64           `yaml:"value_bytes,omitempty"` // mean over the written values
	TTLs       map[string]float64 `yaml:"ttls,omitempty"`        // shares of the times to live, such as "1d"
	Exponent   *float64           `yaml:"exponent,omitempty"`    // of Zipf's law; 0: uniform
	// Hottest holds the shares of the requests for the hottest "key", or a part of the keys such as "1%".
	Hottest   map[string]float64 `yaml:"hottest,omitempty"`
	Misses    *float64           `yaml:"misses,omitempty"`     // share of the reads
	UsedOnce  *float64           `yaml:"used_once,omitempty"`  // share of the requested keys
	FirstUses *float64           `yaml:"first_uses,omitempty"` // share of the requests that are the first for their key
}

func (p *Published) validate(f *Faults) {
	if p == nil {
		return
	}
	check := func(field string, value, most float64) {
		f.addIf(!(value >= 0 && value <= most), "published."+field, "is %v; want a number from 0 to %.0f", value, most)
	}
	for _, name := range largestFirst(p.Mix) {
		check("mix", p.Mix[name], 100)
	}
	for _, ttl := range largestFirst(p.TTLs) {
		_, ok := typed.Duration(ttl)
		f.addIf(!ok, "published.ttls", `%q is not a duration, such as "60s" or "1d"`, clip(ttl))
		check("ttls", p.TTLs[ttl], 100)
	}
	for _, part := range largestFirst(p.Hottest) {
		f.addIf(hottestKeys(part, 1) == 0, "published.hottest", `%q is no part of the keys; want "key", or a share such as "1%%"`, clip(part))
		check("hottest", p.Hottest[part], 100)
	}
	check("key_bytes", lists.ValueOr(p.KeyBytes, 0), MaxKeySize)
	check("value_bytes", lists.ValueOr(p.ValueBytes, 0), MaxCallBytes)
	check("exponent", lists.ValueOr(p.Exponent, 0), popularity.MaxExponent)
	check("misses", lists.ValueOr(p.Misses, 0), 100)
	check("used_once", lists.ValueOr(p.UsedOnce, 0), 100)
	check("first_uses", lists.ValueOr(p.FirstUses, 0), 100)
}

// hottestKeys returns how many of the keys a name in Published.Hottest means, or 0 if it is invalid.
func hottestKeys(part string, keys int) int {
	if part == "key" {
		return 1
	}
	text, isShare := strings.CutSuffix(part, "%")
	percent, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if !isShare || err != nil || !(percent > 0 && percent <= 100) {
		return 0
	}
	return int(math.Ceil(percent * float64(keys) / 100))
}

// largestFirst returns the names of some shares, that of the largest first.
func largestFirst(shares map[string]float64) []string {
	return slices.SortedFunc(maps.Keys(shares), func(a, b string) int {
		return cmp.Or(cmp.Compare(shares[b], shares[a]), cmp.Compare(a, b))
	})
}

// measure says how a kind of number is printed, and how far it may be from the published one.
type measure struct {
	format             string
	absolute, relative float64
}

// The tolerances cover the chance in a tally, and the rounding in the sources: Twitter's
// shares add up to 99 to 101 %.
var (
	inPercent  = measure{format: "%.1f %%", absolute: 1.5}
	inKeyUses  = measure{format: "%.1f %%", absolute: 2} // these also depend on the number of requests
	inHotShare = measure{format: "%.1f %%", relative: 0.05}
	inBytes    = measure{format: "%.0f bytes", relative: 0.05}
	inExponent = measure{format: "%.2f", absolute: 0.05}
)

// comparison holds a published number and the generated one, which is NaN if it cannot be counted.
type comparison struct {
	name                 string
	published, generated float64
	measure
}

func (c *comparison) met() bool {
	return math.Abs(c.generated-c.published) <= c.absolute+c.relative*c.published
}

func (m measure) text(value float64) string {
	if math.IsNaN(value) {
		return "unknown"
	}
	return fmt.Sprintf(m.format, value)
}

// compare returns each published number with the generated one.
func (p *Published) compare(t *tally) (all []comparison) {
	add := func(name string, published *float64, generated float64, m measure) {
		if published != nil {
			all = append(all, comparison{name, *published, generated, m})
		}
	}
	for _, name := range largestFirst(p.Mix) {
		add("operation "+name, new(p.Mix[name]), t.operationPercent(name), inPercent)
	}
	add("mean key size", p.KeyBytes, t.meanKeyBytes(), inBytes)
	add("mean value size", p.ValueBytes, t.meanValueBytes(), inBytes)
	for _, text := range largestFirst(p.TTLs) {
		ttl, _ := typed.Duration(text)
		add("TTL "+text, new(p.TTLs[text]), t.ttlPercent(ttl), inPercent)
	}
	add("Zipf exponent", p.Exponent, t.exponent(), inExponent)
	for _, part := range slices.Backward(largestFirst(p.Hottest)) {
		add("hottest "+strings.Replace(part, "%", " % of the keys", 1), new(p.Hottest[part]), t.hottestPercent(part), inHotShare)
	}
	add("reads that miss", p.Misses, percent(t.misses, t.reads), inPercent)
	add("keys used once", p.UsedOnce, t.usedOncePercent(), inKeyUses)
	add("first uses of a key", p.FirstUses, percent(len(t.uses), t.requests), inKeyUses)
	return all
}

// ComparePublished generates requests, and returns a human-readable table of their numbers and
// the published ones. It returns "" if the workload has none.
func (w *Workload) ComparePublished() string {
	if w.spec.Published == nil {
		return ""
	}
	b := &strings.Builder{}
	t := w.newTally()
	fmt.Fprintf(b, "\n%-28s %12s %12s\n", "in "+human.Counted(t.requests, "request"), "published", "generated")
	for _, c := range w.spec.Published.compare(t) {
		fmt.Fprintf(b, "%-28s %12s %12s", human.Clean(c.name), c.text(c.published), c.text(c.generated))
		if !c.met() && !math.IsNaN(c.generated) {
			b.WriteString("  departs")
		}
		b.WriteString("\n")
	}
	return b.String()
}
