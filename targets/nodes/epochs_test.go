package nodes

import (
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// namedNodes returns nodes with the ids a, b and c, at the ports 1, 2 and 3.
func namedNodes() (all []node) {
	for i, id := range []string{"a", "b", "c"} {
		all = append(all, node{Node: slot.Node{ID: id, Host: "host", Port: i + 1}})
	}
	return all
}

// viewOfPrimaries returns the view of one of namedNodes. Each node is given as its epoch, followed
// by its slots. A "?" before the epoch says that it does not answer pings.
func viewOfPrimaries(t *testing.T, myself int, primaries [3]string) clusternodes.View {
	t.Helper()
	var text strings.Builder
	for i, n := range namedNodes() {
		flags := "master"
		if i == myself {
			flags = "myself,master"
		}
		rest, suspected := strings.CutPrefix(primaries[i], "?")
		if suspected {
			flags += ",fail?"
		}
		epoch, slots, _ := strings.Cut(rest, " ")
		fmt.Fprintf(&text, "%s %s@1 %s - 0 0 %s connected %s\n", n.ID, n.Addr(), flags, epoch, slots)
	}
	view, err := clusternodes.ParseView(text.String(), "host")
	if err != nil {
		t.Fatal(err)
	}
	return view
}

// A slot is to move from a to b. The rows have the epochs as each of the three nodes knows them.
func TestDestinationWaitsForTheEpochs(t *testing.T) {
	for name, c := range map[string]struct {
		known [3][3]string
		want  string
	}{
		"all are known":               {[3][3]string{{"1", "2", "3"}, {"1", "2", "3"}, {"1", "2", "3"}}, ""},
		"the source has a newer one":  {[3][3]string{{"4", "2", "3"}, {"1", "2", "3"}, {"4", "2", "3"}}, "host:1 is at epoch 4"},
		"the source shares its own":   {[3][3]string{{"3", "2", "1"}, {"3", "2", "1"}, {"1", "2", "3"}}, "both at epoch 3"},
		"a third has the highest":     {[3][3]string{{"1", "2", "3"}, {"1", "2", "3"}, {"1", "2", "4"}}, "host:3 is at epoch 4"},
		"that third is cut off":       {[3][3]string{{"1", "2", "?3"}, {"1", "2", "?3"}, {"1", "2", "4"}}, ""},
		"a third has a new lower one": {[3][3]string{{"9", "2", "3"}, {"9", "2", "3"}, {"9", "2", "4"}}, ""},
	} {
		var views []clusternodes.View
		for i, known := range c.known {
			views = append(views, viewOfPrimaries(t, i, known))
		}
		err := checkEpochs(namedNodes(), views, targets.Move{From: 0, To: 1})
		if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}
