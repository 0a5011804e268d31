package patterns

import (
	"fmt"
	"math"
	"regexp"
	"strings"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/rdb"
)

// key is a generated key, with the truth about it.
type key struct {
	name    string
	kind    int // the line of its scheme
	bytes   uint64
	of      rdb.Kind
	expires bool
}

// reportOn returns the report on some keys, which several counters share.
func reportOn(keys []key, prefix string, counters int) *Report {
	counter := &Counter{Prefix: prefix}
	s := &keyset.Summary{}
	var add func(*keyset.Key)
	for i, k := range keys {
		if i%(len(keys)/counters+1) == 0 {
			add = counter.Survey()
		}
		one := keyset.Key{Text: []byte(k.name), Count: 1, Bytes: k.bytes, HasBytes: true, Kind: k.of, HasKind: true, HasTTL: true}
		if k.expires {
			one.TTL = keyset.TTLDay
		}
		add(&one)
		s.Keys++
		s.Bytes += k.bytes
	}
	return NewReport(counter, keyset.Bytes, s)
}

// audit holds a report against the keys themselves. It knows of the rows only
// what the manual tells a reader.
type audit struct {
	slack   float64 // the share by which bytes may differ besides their error
	faults  []string
	leaves  map[string][]key // the keys of each row that has none below it
	figures int              // how many were checked
	guesses int              // how many of them have an error
}

func auditOf(tree []*Node, keys []key, slack float64) *audit {
	a := &audit{slack: slack, leaves: map[string][]key{}}
	a.divide(nil, tree, keys)
	return a
}

func (a *audit) faultf(format string, args ...any) {
	a.faults = append(a.faults, fmt.Sprintf(format, args...))
}

// classes holds what the names of the classes of ids match.
var classes = strings.NewReplacer("<int>", `[0-9]+`, "<hex>", `[0-9a-fA-F]{16,}`, "<uuid>", `[0-9a-f]{8}-[0-9a-f-]{27}`, "<text>", `[^:]+`)

// patternOf returns what a row matches, if * matches the given expression.
func patternOf(n *Node, star string) *regexp.Regexp {
	text := classes.Replace(strings.ReplaceAll(regexp.QuoteMeta(n.Name), `\*`, star))
	if !n.IsPrefix() {
		text += "$"
	}
	return regexp.MustCompile("(?s)^" + text)
}

// stars holds what a * matches: text up to a colon, or if no row matches then,
// an id that contains colons.
var stars = []string{`[^:|]+`, `.+`}

// divide gives each key to the row that spells out most of it, and checks the rows.
func (a *audit) divide(parent *Node, nodes []*Node, keys []key) {
	patterns := make([][]*regexp.Regexp, len(nodes))
	spelled := make([]int, len(nodes))
	var sum Node
	for i, n := range nodes {
		for _, star := range stars {
			patterns[i] = append(patterns[i], patternOf(n, star))
		}
		spelled[i] = len(strings.NewReplacer("*", "", "<text>", "").Replace(n.Name))
		sum.Keys += n.Keys
		sum.Bytes += n.Bytes
		sum.Forever += n.Forever
	}
	if parent != nil && (sum.Keys != parent.Keys || sum.Bytes != parent.Bytes || sum.Forever != parent.Forever) {
		a.faultf("%s has %d keys and %d bytes, but its rows add up to %d and %d", parent.Name, parent.Keys, parent.Bytes, sum.Keys, sum.Bytes)
	}
	hasOthers := nodes[len(nodes)-1].IsOthers()
	own := make([][]key, len(nodes))
	for _, k := range keys {
		best := -1
		for star := range stars {
			for i, n := range nodes {
				if n.IsOthers() || parent != nil && n.Name == parent.Name && n.Type != "" && n.Type != k.of.String() {
					continue
				}
				if (best < 0 || spelled[i] > spelled[best]) && patterns[i][star].MatchString(k.name) {
					best = i
				}
			}
			if best >= 0 || hasOthers && (parent == nil || parent.IsPrefix()) {
				break
			}
		}
		switch {
		case best >= 0:
			own[best] = append(own[best], k)
		case hasOthers:
			own[len(nodes)-1] = append(own[len(nodes)-1], k)
		default:
			a.faultf("no row matches %q", k.name)
		}
	}
	for i, n := range nodes {
		a.check(n, own[i])
		if len(n.Kinds) > 0 {
			a.divide(n, n.Kinds, own[i])
		} else {
			a.leaves[fmt.Sprintf("%s (%d keys)", n.Name, n.Keys)] = own[i]
		}
	}
}

// check compares the figures of a row with its keys.
func (a *audit) check(n *Node, keys []key) {
	var bytes, forever float64
	for _, k := range keys {
		bytes += float64(k.bytes)
		if !k.expires {
			forever++
		}
	}
	compare := func(what string, got, want, margin float64) {
		a.figures++
		if margin > 0 {
			a.guesses++
		}
		if math.Abs(got-want) > margin+1e-9 {
			a.faultf("%s: %s %.10g ± %.3g, want %.10g", n.Name, what, got, margin, want)
		}
	}
	compare("keys", float64(n.Keys), float64(len(keys)), n.KeysError)
	compare("bytes", float64(n.Bytes), bytes, n.BytesError+a.slack*bytes)
	if len(keys) > 0 {
		compare("never expire", float64(n.Forever)/float64(n.Keys), forever/float64(len(keys)), n.ForeverError)
	}
}

// checkKinds checks that no kind is split into more than three rows, and that no
// row mixes two kinds of more than 1 % of the keys or bytes each.
func (a *audit) checkKinds(patterns []string, keys []key) {
	var allBytes uint64
	for _, k := range keys {
		allBytes += k.bytes
	}
	rows := make([][]string, len(patterns))
	for name, own := range a.leaves {
		counts, bytes := map[int]int{}, map[int]uint64{}
		for _, k := range own {
			counts[k.kind]++
			bytes[k.kind] += k.bytes
		}
		var large []string
		for kind, n := range counts {
			rows[kind] = append(rows[kind], name)
			if 100*n > len(keys) || 100*bytes[kind] > allBytes {
				large = append(large, patterns[kind])
			}
		}
		if len(large) > 1 {
			a.faultf("%s mixes %q", name, large)
		}
	}
	for kind, names := range rows {
		if len(names) > 3 {
			a.faultf("%s is split into %d rows, such as %q", patterns[kind], len(names), names[:4])
		}
	}
}
