package plan_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/rebalance"
	"slotbench/internal/redis/slot"
)

const slots = slot.Count(1024)

// cluster is a case: a few loaded slots, and the options of a plan.
type cluster struct {
	name, want string
	options    plan.Options
	loaded     []loadedSlot
}

// loadedSlot is a slot with its keys, bytes and operations.
type loadedSlot struct {
	slot slot.Slot
	load [3]float64 // by plan.Measure
}

func newCluster(name string) *cluster {
	return &cluster{name: name, options: plan.Options{
		Slots: int(slots), Measures: []plan.Measure{plan.Bytes}, Tolerance: 0.01, ToleranceText: "1%", ToleranceGiven: true,
		Begin: time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC),
	}}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// readCases reads testdata/plans.txt, which describes its format.
func readCases() (all []*cluster) {
	for line := range strings.Lines(string(must(os.ReadFile("testdata/plans.txt")))) {
		word, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch word {
		case "", "#":
		case "case":
			all = append(all, newCluster(rest))
		default:
			all[len(all)-1].set(word, rest)
		}
	}
	return all
}

func (c *cluster) set(word, rest string) {
	o := &c.options
	numbers := func() []float64 {
		return lists.Map(strings.Fields(rest), func(s string) float64 { return must(strconv.ParseFloat(s, 64)) })
	}
	switch word {
	case "slot":
		c.loaded = append(c.loaded, loadedSlot{slot.Slot(numbers()[0]), [3]float64(numbers()[1:])})
	case "nodes":
		o.Nodes = int(numbers()[0])
	case "add":
		o.Add = int(numbers()[0])
	case "remove":
		o.Remove = lists.Map(numbers(), func(x float64) int { return int(x) })
	case "weights":
		o.Weights = numbers()
	case "by":
		o.Measures = nil
		if o.ByCount = rest == "count"; !o.ByCount {
			o.Measures = lists.Map(strings.Fields(rest), func(s string) plan.Measure { return plan.Measure(slices.Index(plan.MeasureNames, s)) })
		}
	case "tolerance":
		o.Tolerance = numbers()[0]
	case "giant-tolerance":
		o.GiantTolerance = numbers()[0]
	case "price":
		o.SlotPrice = numbers()[0]
	case "pin":
		o.Pinned = must(slot.ParseRanges(rest, slots))
	case "rate":
		o.Speed = plan.Speed{PerSecond: numbers()[0], Unit: plan.Bytes, From: "the case"}
	case "window":
		o.Windows = append(o.Windows, must(rebalance.ParseWindow(rest, time.UTC)))
	case "want":
		c.want = rest
	default:
		panic("unknown word " + word)
	}
}

// randomCluster returns a case with at most 4 nodes and 7 loaded slots.
func randomCluster(seed uint64) *cluster {
	random := rand.New(rand.NewPCG(seed, 0))
	c := newCluster(fmt.Sprint("seed ", seed))
	c.options.Nodes = 2 + random.IntN(2)
	c.options.Tolerance = []float64{0.05, 0.2, 0.5}[random.IntN(3)]
	switch random.IntN(4) {
	case 0:
		c.options.Add = 1
	case 1:
		c.options.Remove = []int{random.IntN(c.options.Nodes)}
	}
	for _, s := range random.Perm(int(slots))[:4+random.IntN(4)] {
		keys := float64(1 + random.IntN(3))
		c.loaded = append(c.loaded, loadedSlot{slot.Slot(s), [3]float64{keys, keys * float64(10+random.IntN(90)), keys}})
	}
	return c
}

// tagOf returns a hash tag of a slot.
func tagOf(s slot.Slot) string {
	for i := 0; ; i++ {
		if tag := "t" + strconv.Itoa(i); slots.Of([]byte(tag)) == s {
			return tag
		}
	}
}

// read returns the summary of a file with the given content.
func read(t *testing.T, text string) *keyset.Summary {
	t.Helper()
	file := filepath.Join(t.TempDir(), "keys")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	s, err := keyset.Read(t.Context(), []string{file}, keyset.Options{Threads: 1, RankTags: keyset.Bytes})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// summary returns a keyspace in which the keys of a slot share its load equally.
func (c *cluster) summary(t *testing.T) *keyset.Summary {
	text := "key,bytes,ops\n"
	for _, s := range c.loaded {
		keys := s.load[plan.Keys]
		for i := range int(keys) {
			text += fmt.Sprintf("{%s}:%d,%g,%g\n", tagOf(s.slot), i, s.load[plan.Bytes]/keys, s.load[plan.Ops]/keys)
		}
	}
	return read(t, text)
}

// The functions below judge plans without package rebalance. An assignment holds the
// owner of each loaded slot.

func (c *cluster) before() *slot.Topology {
	return slot.Even(slots, make([]slot.Node, c.options.Nodes))
}

func (c *cluster) assignment(owner func(slot.Slot) int) []int {
	return lists.Map(c.loaded, func(s loadedSlot) int { return owner(s.slot) })
}

func (c *cluster) weights() []float64 {
	weights := slices.Repeat([]float64{1}, c.options.Nodes+c.options.Add)
	copy(weights, c.options.Weights)
	for _, node := range c.options.Remove {
		weights[node] = 0
	}
	return weights
}

// loads returns the load of each node.
func (c *cluster) loads(owners []int, m plan.Measure) []float64 {
	loads := make([]float64, len(c.weights()))
	for i, s := range c.loaded {
		loads[owners[i]] += s.load[m]
	}
	return loads
}

// imbalance returns the largest load of a node, divided by its fair share.
func (c *cluster) imbalance(owners []int, measures ...plan.Measure) (worst float64) {
	weights := c.weights()
	for _, m := range measures {
		loads := c.loads(owners, m)
		for node, load := range loads {
			if load > 0 {
				worst = max(worst, load/(lists.Sum(loads)*weights[node]/lists.Sum(weights)))
			}
		}
	}
	return worst
}

// bruteForce returns the lowest imbalance of all assignments, and the fewest bytes that
// move in one whose imbalance is at most limit.
func (c *cluster) bruteForce(limit float64) (lowest, cheapest float64) {
	lowest, cheapest = math.Inf(1), math.Inf(1)
	start := c.assignment(c.before().Owner)
	owners := slices.Clone(start)
	var try func(i int, moved float64)
	try = func(i int, moved float64) {
		if i == len(owners) {
			imbalance := c.imbalance(owners, c.options.Measures...)
			lowest = min(lowest, imbalance)
			if imbalance <= limit {
				cheapest = min(cheapest, moved)
			}
			return
		}
		for node := range c.weights() {
			owners[i] = node
			if node == start[i] {
				try(i+1, moved)
			} else if !slot.Holds(c.options.Pinned, c.loaded[i].slot) {
				try(i+1, moved+c.loaded[i].load[plan.Bytes])
			}
		}
	}
	try(0, 0)
	return lowest, cheapest
}
