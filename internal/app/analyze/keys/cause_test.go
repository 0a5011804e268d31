package keys

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// madeKeys is a keyset with a known cause, or none.
type madeKeys struct {
	random *rand.Rand
	owners *slot.Topology
	rows   strings.Builder
	loads  [][3]int // by node and measure
	sigma  float64  // of the log-normal sizes
}

func newMadeKeys(seed uint64, nodes int) *madeKeys {
	return &madeKeys{
		random: rand.New(rand.NewPCG(seed, 1)),
		owners: slot.Even(slot.DefaultCount, make([]slot.Node, nodes)),
		loads:  make([][3]int, nodes),
		sigma:  1,
	}
}

func (k *madeKeys) add(key string, bytes, ops int) {
	fmt.Fprintf(&k.rows, "%s,%d,%d\n", key, bytes, ops)
	load := &k.loads[k.owners.Owner(slot.Of([]byte(key)))]
	*load = [3]int{load[keyset.Keys] + 1, load[keyset.Bytes] + bytes, load[keyset.Ops] + ops}
}

// name returns a random name of a form that hashes to a node, or to any if node is negative.
func (k *madeKeys) name(form string, node int) string {
	for {
		if name := fmt.Sprintf(form, k.random.Uint32()); node < 0 || k.owners.Owner(slot.Of([]byte(name))) == node {
			return name
		}
	}
}

// addGroups adds groups of keys whose names begin with a form, which may be a hash tag.
func (k *madeKeys) addGroups(form string, node, groups, each int) *madeKeys {
	for range groups {
		name := k.name(form, node)
		for i := range each {
			k.add(fmt.Sprint(name, ":", i), 1+int(100*math.Exp(k.sigma*k.random.NormFloat64())), k.random.IntN(20))
		}
	}
	return k
}

// addRandom adds keys without a cause of skew: plain ones, tags of several sizes, or both.
func (k *madeKeys) addRandom(shape uint64) {
	units := (200 + k.random.IntN(400)) * len(k.loads)
	k.sigma = 0.5 + 0.75*k.random.Float64()
	if shape&1 == 0 {
		k.addGroups("s:%d", -1, 2*units, 1)
	}
	if shape&2 != 0 {
		k.addGroups("{u:%d}", -1, units, 3)
	} else if shape&1 != 0 {
		k.addGroups("{u:%d}", -1, units, 2).addGroups("{v:%d}", -1, units/4, 6)
	}
}

func (k *madeKeys) report(t *testing.T, o keyset.Options) *Report {
	t.Helper()
	o.Format, o.Threads, o.Stdin = keyset.CSV, 1, strings.NewReader(k.rows.String())
	s, err := keyset.Read(t.Context(), []string{"-"}, o)
	if err != nil {
		t.Fatal(err)
	}
	r := &Report{}
	r.addNodes(k.owners, loadsBySlot(s), s, nil)
	return r
}

const randomKeysets = 200

func TestRandomKeysetsHaveNoCause(t *testing.T) {
	testkit.Long(t)
	var blamed []string
	for seed := range uint64(randomKeysets) {
		k := newMadeKeys(seed, []int{2, 3, 6, 12, 24}[seed%5])
		k.addRandom(seed)
		for _, a := range k.report(t, keyset.Options{}).Attribution {
			if a.kind != "" {
				blamed = append(blamed, fmt.Sprintf("seed %d by %s: %s", seed, a.By, a.Cause))
			}
		}
	}
	t.Logf("%d causes in %d keysets", len(blamed), randomKeysets)
	if len(blamed) > randomKeysets/100 {
		t.Errorf("causes in random keysets: %q", blamed)
	}
}

// planted is a cause on one node.
type planted struct {
	want   string  // the beginning of its description
	excess float64 // the load by which it lifts its node above the mean
}

// plant adds random keys, and causes on different nodes. Each cause adds 0.7 to 2 times the usual load of a node.
func (k *madeKeys) plant(causes int, by keyset.Measure) (byNode map[int]planted) {
	nodes := len(k.loads)
	chosen := k.random.Perm(nodes)[:causes]
	factor := func() float64 { return 0.7 + 1.3*k.random.Float64() }
	byNode = map[int]planted{}
	wider := k.random.IntN(3) == 0
	if wider {
		more := factor()
		for s := range slot.DefaultCount {
			if k.random.Float64() < more/(more+float64(nodes)) {
				k.owners.SetOwner(slot.Slot(s), chosen[0])
			}
		}
	}
	k.addRandom(k.random.Uint64())
	usual, usualKeys := k.mean(by), k.mean(keyset.Keys)
	if wider {
		slotsOverMean := float64(k.owners.Slots(chosen[0])*nodes) / float64(slot.DefaultCount)
		byNode[chosen[0]] = planted{"it owns more slots", usual * (slotsOverMean - 1)}
		chosen = chosen[1:]
	}
	for _, node := range chosen {
		name := fmt.Sprint("planted", node, "-")
		before, want := k.loads[node][by], "the hash tag {"+name
		if by != keyset.Keys && k.random.IntN(2) == 0 {
			load := int(factor() * usual)
			k.add(k.name(name+"%d", node), load, load)
			want = "the key " + name
		} else {
			tags := 1 + k.random.IntN(peersPerNode) // more on each of several nodes would be ordinary tenants
			if causes == 1 {
				tags = 1 + k.random.IntN(8)
			}
			k.addGroups("{"+name+"%d}", node, tags, int(factor()*usualKeys)/tags)
		}
		byNode[node] = planted{want, float64(k.loads[node][by]-before) * (1 - 1/float64(nodes))}
	}
	return byNode
}

func (k *madeKeys) loadsBy(m keyset.Measure) []float64 {
	return lists.Map(k.loads, func(load [3]int) float64 { return float64(load[m]) })
}

func (k *madeKeys) mean(m keyset.Measure) float64 {
	return lists.Sum(k.loadsBy(m)) / float64(len(k.loads))
}

func TestThePlantedCauseOfTheFullestNodeIsNamed(t *testing.T) {
	testkit.Long(t)
	for seed, tried := uint64(0), 0; tried < randomKeysets; seed++ {
		k := newMadeKeys(seed, []int{3, 4, 6, 12, 24}[seed%5])
		by := keyset.Measure(seed / 3 % 3)
		causes := k.plant(1+int(seed%3), by)
		loads := k.loadsBy(by)
		fullest := slices.Index(loads, slices.Max(loads))
		explained := causes[fullest].excess
		for node, cause := range causes {
			if node != fullest {
				explained -= cause.excess / float64(len(loads)-1)
			}
		}
		if 2*explained < loads[fullest]-k.mean(by) {
			t.Logf("seed %d: the causes cancel each other", seed)
			continue
		}
		tried++
		if a := k.report(t, keyset.Options{}).attributionBy(by); !strings.HasPrefix(a.Cause, causes[fullest].want) {
			t.Errorf("seed %d: the cause of %.2f by %s on node %d is %q; planted: %v", seed, a.MaxOverMean, by, fullest, a.Cause, causes)
		}
	}
}

// evenKeys returns 500 equal keys on each of four nodes.
func evenKeys() *madeKeys {
	k := newMadeKeys(1, 4)
	for i := range 2000 {
		k.add(k.name("s:%d", i%4), 100, 1)
	}
	return k
}

func TestATagOnAnotherNodeHidesNoBigKey(t *testing.T) {
	k := evenKeys().addGroups("{t%d}", 1, 1, 900)
	k.add(k.name("big%d", 0), k.loads[1][keyset.Bytes]-49_000, 1)
	r := k.report(t, keyset.Options{})
	if a := r.attributionBy(keyset.Bytes); a.kind != bigKeys || r.Skew.Bytes.BandHigh > 1.2 {
		t.Errorf("the cause of %.2f is %q, and chance gives up to %.2f", a.MaxOverMean, a.Cause, r.Skew.Bytes.BandHigh)
	}
}

func TestTheTagsOfANodeAddUp(t *testing.T) {
	a := evenKeys().addGroups("{t%d}", 0, 4, 100).report(t, keyset.Options{}).attributionBy(keyset.Keys)
	if !strings.HasSuffix(a.Cause, "} and others") || a.without != 1 {
		t.Errorf("the cause is %q, and the skew without it %.3f; want several tags and 1", a.Cause, a.without)
	}
}

func TestANodeWithoutACauseGetsItsLargestUnit(t *testing.T) {
	k := evenKeys().addGroups("{t%d}", 0, 1, 50).addGroups("{other%d}", 1, 1, 60)
	for range 449 {
		k.add(k.name("u:%d", 0), 200, 1)
	}
	big := k.name("big%d", 0)
	k.add(big, k.loads[0][keyset.Bytes]/9, 1)
	r := k.report(t, keyset.Options{})
	for by, want := range map[keyset.Measure]string{
		keyset.Keys:  "no single cause; largest tag (5.0 % of it): {t",
		keyset.Bytes: "no single cause; largest key (10.0 % of it): " + big,
	} {
		if got := r.attributionBy(by).causeCell().Text; !strings.HasPrefix(got, want) {
			t.Errorf("by %s: got %q, want %q", by, got, want)
		}
	}
}

func TestCauses(t *testing.T) {
	plain := func(nodes int) *madeKeys { return newMadeKeys(1, nodes).addGroups("s:%d", -1, 6000, 1) }
	mixed := plain(3).addGroups("{t%d}", 0, 1, 500).addGroups("{u%d}", 0, 500, 1)
	mixed.owners.SetRange(slot.Range{First: 5461, Last: 6200}, 0)
	joined := plain(3)
	joined.owners.Nodes = append(joined.owners.Nodes, slot.Node{})
	noisy := func() *madeKeys {
		return newMadeKeys(1, 3).addGroups("{t%d}", 0, 10, 20).addGroups("{t%d}", 1, 10, 20).addGroups("{t%d}", 2, 10, 20)
	}
	wider := newMadeKeys(1, 3)
	wider.owners.SetRange(slot.Range{First: 5461, Last: 7000}, 0)
	wider.addGroups("{t%d}", 0, 38, 20).addGroups("{t%d}", 1, 22, 20).addGroups("{t%d}", 2, 30, 20)
	lopsided := newMadeKeys(1, 3)
	lopsided.owners.SetRange(slot.Range{First: 5461, Last: 6400}, 0)
	lopsided.addGroups("{t%d}", 0, 44, 20).addGroups("{t%d}", 1, 22, 20).addGroups("{t%d}", 2, 24, 20)
	for name, c := range map[string]struct {
		keys *madeKeys
		want string // the end of the cause by keys
	}{
		"one tag":                 {plain(3).addGroups("{t%d}", 0, 1, 600), "}"},
		"tags on two nodes":       {plain(6).addGroups("{t%d}", 0, 1, 600).addGroups("{t%d}", 1, 1, 600), "}"},
		"a tag on every node":     {plain(2).addGroups("{t%d}", 0, 1, 900).addGroups("{t%d}", 1, 1, 900).addGroups("{u%d}", 0, 900, 1), "no single cause"},
		"each explains a third":   {mixed, "no single cause"},
		"a node without slots":    {joined, "it owns more slots"},
		"five equal tags of nine": {newMadeKeys(1, 3).addGroups("{t%d}", 0, 5, 200).addGroups("{t%d}", 1, 2, 200).addGroups("{t%d}", 2, 2, 200), "} and others"},
		"13 equal tags of 30":     {newMadeKeys(1, 3).addGroups("{t%d}", 0, 13, 50).addGroups("{t%d}", 1, 9, 50).addGroups("{t%d}", 2, 8, 50), fewTags},
		"half a node among noise": {noisy().addGroups("{big%d}", 0, 1, 150), "}"},
		"more slots among noise":  {wider, "it owns more slots"},
		"more slots and chance":   {lopsided, fewTags},
		"a tag within the margin": {newMadeKeys(1, 2).addGroups("{s%d}", 0, 1000, 1).addGroups("{s%d}", 1, 1000, 1).addGroups("{t%d}", 0, 1, 120), fewTags},
	} {
		if a := c.keys.report(t, keyset.Options{}).attributionBy(keyset.Keys); !strings.HasSuffix(a.Cause, c.want) {
			t.Errorf("%s: the cause of %.3f is %q, want %s", name, a.MaxOverMean, a.Cause, c.want)
		}
	}
}

func TestChanceTakesATagAsOneUnit(t *testing.T) {
	testkit.Long(t)
	few := newMadeKeys(1, 24).addGroups("{u:%d}", -1, 6000, 5).report(t, keyset.Options{})
	if a := few.Attribution[keyset.Keys]; few.Skew.Keys.Draws != 6000 || a.heavyTags != nil {
		t.Errorf("%d draws with the tags %v, want 6000 and none", few.Skew.Keys.Draws, a.heavyTags)
	}
	many := newMadeKeys(1, 24).addGroups("{a tag that is too long for a cell:%d}", -1, 20_000, 3).report(t, keyset.Options{TagCounters: 1000})
	if draws := many.Skew.Keys.Draws; !many.Attribution[keyset.Keys].Floors || draws < 18_000 || draws > 22_000 {
		t.Errorf("too many tags to count: %d draws, want about 20,000", draws)
	}
}

// TestSlotsAreNotBlamedForABigKey has a node with three quarters of the slots. With equal slots, it would be nearly as full.
func TestSlotsAreNotBlamedForABigKey(t *testing.T) {
	k := newMadeKeys(1, 4)
	k.owners.SetRange(slot.Range{First: 0, Last: 11999}, 0)
	k.owners.SetRange(slot.Range{First: 12000, Last: 12999}, 1)
	k.owners.SetRange(slot.Range{First: 13000, Last: 13999}, 2)
	k.addGroups("s:%d", -1, 4000, 1).add(k.name("big%d", 0), 50_000_000, 1)
	if a := k.report(t, keyset.Options{}).attributionBy(keyset.Bytes); a.kind != bigKeys || a.Parts[0].Without < 3.9 {
		t.Errorf("the cause of %.2f is %q, and equal slots would give %.2f", a.MaxOverMean, a.Cause, a.Parts[0].Without)
	}
}
