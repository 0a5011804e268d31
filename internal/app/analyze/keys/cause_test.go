package keys

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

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
}

func newMadeKeys(seed uint64, nodes int) *madeKeys {
	return &madeKeys{random: rand.New(rand.NewPCG(seed, 1)), owners: slot.Even(slot.DefaultCount, make([]slot.Node, nodes)), loads: make([][3]int, nodes)}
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
			k.add(fmt.Sprint(name, ":", i), 1+int(100*math.Exp(k.random.NormFloat64())), k.random.IntN(20))
		}
	}
	return k
}

// addRandom adds keys without a cause of skew: plain ones, tags of several sizes, or both.
func (k *madeKeys) addRandom(shape uint64) {
	units := 200 * len(k.loads)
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
		k := newMadeKeys(seed, []int{2, 3, 3, 6, 12}[seed%5])
		k.addRandom(seed)
		for _, a := range k.report(t, keyset.Options{}).Attribution {
			if a.kind != "" {
				blamed = append(blamed, fmt.Sprintf("seed %d by %s: %s", seed, a.By, a.Cause))
			}
		}
	}
	if len(blamed) > randomKeysets/100 {
		t.Errorf("causes in random keysets: %q", blamed)
	}
}

func TestACauseThatDoublesANodeIsNamed(t *testing.T) {
	testkit.Long(t)
	for seed := range uint64(randomKeysets / 2) {
		k := newMadeKeys(seed, []int{2, 3, 12}[seed%3])
		k.addRandom(seed)
		node := k.random.IntN(len(k.loads))
		own, by, want := k.loads[node], keyset.Keys, "the hash tag {planted"
		switch seed % 5 {
		case 0:
			k.addGroups("{planted%d}", node, 1, own[keyset.Keys])
		case 1:
			k.addGroups("{planted%d}", node, 8, own[keyset.Keys]/8)
		case 2:
			k.add(k.name("planted%d", node), own[keyset.Bytes], 1)
			by, want = keyset.Bytes, "the key planted"
		case 3:
			k.add(k.name("planted%d", node), 1, own[keyset.Ops])
			by, want = keyset.Ops, "the key planted"
		case 4:
			for s := range slot.DefaultCount {
				k.owners.SetOwner(slot.Slot(s), max(0, int(s)*(len(k.loads)+1)/int(slot.DefaultCount)-1))
			}
			want = "it owns more slots"
		}
		if a := k.report(t, keyset.Options{}).attributionBy(by); !strings.HasPrefix(a.Cause, want) {
			t.Errorf("seed %d: the cause of %.2f by %s is %q, want %s", seed, a.MaxOverMean, by, a.Cause, want)
		}
	}
}

func TestCauses(t *testing.T) {
	testkit.Long(t)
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
		"tags on two nodes":       {plain(6).addGroups("{t%d}", 0, 1, 600).addGroups("{t%d}", 1, 1, 600), "} and others"},
		"each explains a third":   {mixed, "no single cause"},
		"a node without slots":    {joined, "it owns more slots"},
		"five equal tags of nine": {newMadeKeys(1, 3).addGroups("{t%d}", 0, 5, 200).addGroups("{t%d}", 1, 2, 200).addGroups("{t%d}", 2, 2, 200), "} and others"},
		"13 equal tags of 30":     {newMadeKeys(1, 3).addGroups("{t%d}", 0, 13, 50).addGroups("{t%d}", 1, 9, 50).addGroups("{t%d}", 2, 8, 50), "chance"},
		"half a node among noise": {noisy().addGroups("{big%d}", 0, 1, 150), "}"},
		"more slots among noise":  {wider, "it owns more slots"},
		"more slots and chance":   {lopsided, "no single cause"},
		"a tag within the margin": {newMadeKeys(1, 2).addGroups("{s%d}", 0, 1000, 1).addGroups("{s%d}", 1, 1000, 1).addGroups("{t%d}", 0, 1, 120), "chance"},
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
	if a := k.report(t, keyset.Options{}).attributionBy(keyset.Bytes); a.Cause != "no single cause" || a.Parts[0].Without < 3.9 {
		t.Errorf("the cause of %.2f is %q, and equal slots would give %.2f", a.MaxOverMean, a.Cause, a.Parts[0].Without)
	}
}
