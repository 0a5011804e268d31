package patterns

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/testkit"
	"slotbench/internal/text/human"
)

// applicationKeys is the number of keys of each application. scripts/trials templates
// sets a larger one.
var applicationKeys = flag.Int("application-keys", 5000, "how many keys each application gets")

// scheme is how an application names its keys.
type scheme struct {
	name  string
	kinds []planted
}

// planted is one kind of key of a scheme.
type planted struct {
	weight      int
	of          rdb.Kind
	least, most int
	expiring    int // percent
	pattern     string
}

func readSchemes(t *testing.T) (schemes []scheme) {
	text, err := os.ReadFile("testdata/applications.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		switch fields := strings.Fields(line); {
		case len(fields) == 0, fields[0] == "#":
		case fields[0] == "=":
			schemes = append(schemes, scheme{name: fields[1]})
		default:
			k := planted{of: rdb.ParseKind(fields[1]), pattern: strings.Join(fields[4:], " ")}
			if _, err := fmt.Sscanf(line, "%d %s %d-%d %d", &k.weight, new(string), &k.least, &k.most, &k.expiring); err != nil {
				t.Fatalf("%s: %v", line, err)
			}
			last := &schemes[len(schemes)-1]
			last.kinds = append(last.kinds, k)
		}
	}
	return schemes
}

// generate returns about n different keys, in random order.
func (s *scheme) generate(r *rand.Rand, n int) (keys []key) {
	weights := 0
	for _, k := range s.kinds {
		weights += k.weight
	}
	seen := map[string]bool{}
	for i, k := range s.kinds {
		want := max(1, n*k.weight/weights)
		for tries := 3 * want; want > 0 && tries > 0; tries-- {
			if name := expand(r, k.pattern); !seen[name] {
				seen[name] = true
				keys = append(keys, key{name, i, uint64(k.least + r.IntN(k.most-k.least+1)), k.of, r.IntN(100) < k.expiring})
				want--
			}
		}
	}
	r.Shuffle(len(keys), func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })
	return keys
}

// judge reports the faults of the report on an application's keys. Their bytes may
// differ by the share slack.
func (s *scheme) judge(t *testing.T, report *Report, keys []key, slack float64) {
	t.Helper()
	a := auditOf(report.Tree, keys, slack)
	var patterns []string
	for _, k := range s.kinds {
		patterns = append(patterns, k.pattern)
	}
	a.checkKinds(patterns, keys)
	t.Logf("%d keys, %d kinds in %d rows; %d figures, %d of them with an error; %d faults",
		len(keys), len(s.kinds), len(a.leaves), a.figures, a.guesses, len(a.faults))
	if len(a.faults) > 0 {
		slices.Sort(a.faults)
		t.Errorf("%s\n%s", strings.Join(a.faults[:min(len(a.faults), 8)], "\n"), screenOf(report))
	}
}

func screenOf(r *Report) string {
	var text strings.Builder
	doc := human.Document{Sections: []human.Section{r.Section(14)}}
	_ = doc.Terminal(&text, human.StyleOf(&text)) // a Builder does not fail
	return text.String()
}

func TestApplications(t *testing.T) {
	testkit.Long(t)
	for _, s := range readSchemes(t) {
		t.Run(s.name, func(t *testing.T) {
			keys := s.generate(rand.New(rand.NewPCG(1, 42)), *applicationKeys)
			s.judge(t, reportOn(keys, "", 3), keys, 0)
		})
	}
}

// TestProposedPrefixesFindTheirKeys gives each prefix row's name to --prefix.
func TestProposedPrefixesFindTheirKeys(t *testing.T) {
	testkit.Long(t)
	odd := scheme{name: "odd", kinds: []planted{
		{5, rdb.String, 9, 9, 0, "\"quoted\u200b:<a|b>:<int>"},
		{5, rdb.String, 9, 9, 0, "\x00\x01\xfe:<bytes:12>:<posts|likes>"},
		{5, rdb.String, 9, 9, 0, "<java>cache:<users|carts>:<int>"},
		{5, rdb.String, 9, 9, 0, "ip:<address>:<hits|bans>"},
	}}
	for _, s := range append(readSchemes(t), odd) {
		keys := s.generate(rand.New(rand.NewPCG(2, 42)), 2000)
		for _, n := range reportOn(keys, "", 1).Tree {
			if !n.IsPrefix() || n.Share < 0.1 {
				continue
			}
			if found := reportOn(keys, n.Name, 1).tree.Keys; found < n.Keys {
				t.Errorf("%s: --prefix %s finds %d keys, want %d", s.name, n.Name, found, n.Keys)
			}
		}
	}
}
