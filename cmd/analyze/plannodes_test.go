package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/app/analyze/plan"
	"slotbench/internal/testkit"
)

// nodesFile writes the output of CLUSTER NODES for three primaries. The lines
// are not in the order of the nodes' slots.
func nodesFile(t *testing.T, open string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "nodes.txt")
	text := strings.Repeat("a", 40) + " 10.0.0.1:6379@16379 master - 0 0 1 connected 10923-16383\n" +
		strings.Repeat("ab", 20) + " 10.0.0.2:6379@16379 myself,master - 0 0 2 connected 0-5460" + open + "\n" +
		strings.Repeat("c", 40) + " 10.0.0.3:6379@16379 master - 0 0 3 connected 5461-10922\n"
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// TestPlanNamesNodes checks that flags accept a node's number, address, id or
// id prefix, and that the report shows the number of each node.
func TestPlanNamesNodes(t *testing.T) {
	testkit.Long(t)
	path := nodesFile(t, "")
	for _, test := range []struct {
		args []string
		want []float64 // weights of the nodes 10.0.0.2, .3 and .1, in the order of their slots
	}{
		{[]string{"--remove", "2"}, []float64{1, 1, 0}},
		{[]string{"--remove", "10.0.0.1:6379"}, []float64{1, 1, 0}},
		{[]string{"--remove", strings.Repeat("c", 40)}, []float64{1, 0, 1}},
		{[]string{"--remove", "ababab,1"}, []float64{0, 0, 1}},
		{[]string{"--weights", "1,2,0.5"}, []float64{1, 2, 0.5}},
		{[]string{"--weights", "10.0.0.1:6379=2,cccccc=0.5"}, []float64{1, 0.5, 2}},
		{[]string{"--weights", "0=3", "--add", "1", "--addrs", "10.0.0.4:6379"}, []float64{3, 1, 1, 1}},
	} {
		args := append([]string{"plan", "testdata/shop.csv", "--topology", path, "--format", "json"}, test.args...)
		code, stdout, stderr := analyze(t, "", args...)
		var report plan.Report
		if err := json.Unmarshal([]byte(stdout), &report); err != nil || code != exitOK {
			t.Fatalf("%v: exit %d, %v: %s", test.args, code, err, stderr)
		}
		var got []float64
		for _, n := range report.Nodes {
			got = append(got, n.Weight)
		}
		if !slices.Equal(got, test.want) || report.Nodes[2].Addr != "10.0.0.1:6379" || report.Nodes[2].ID != strings.Repeat("a", 40) {
			t.Errorf("%v: weights %v, want %v; %+v", test.args, got, test.want, report.Nodes[2])
		}
	}
	stdout, stderr := analyzeOK(t, "", "plan", "testdata/shop.csv", "--topology", path)
	if !strings.Contains(stdout, "2  10.0.0.1:6379  "+strings.Repeat("a", 40)) || !strings.Contains(stderr, "slots only of 10.0.0.2:6379") {
		t.Errorf("want a table of node numbers on stdout and a note about open slots on stderr; got:\n%s%s", stdout, stderr)
	}
}

func TestPlanRejectsInvalidNodeFlags(t *testing.T) {
	path := nodesFile(t, "")
	for _, test := range []struct{ flag, value, want string }{
		{"--remove", "10.0.0.9:6379", "want a node's number, address or id: 0 10.0.0.2:6379 " + strings.Repeat("ab", 20) + ", 1 10.0.0.3:6379"},
		{"--remove", "3", "nodes are numbered from 0 to 2"},
		{"--remove", "a", "want a node's number, address or id"},
		{"--weights", "1,0=2", "or NODE=WEIGHT in every entry"},
		{"--weights", "0=2,10.0.0.2:6379=3", "node 0 has a weight already"},
		{"--weights", "1=-1", "want numbers of 0 or more"},
		{"--weights", "1,2", "2 given for 3 nodes: 0 10.0.0.2:6379"},
	} {
		code, _, stderr := analyze(t, "", "plan", "testdata/shop.csv", "--topology", path, test.flag, test.value)
		if code != exitUsage || !strings.Contains(stderr, test.want) {
			t.Errorf("%s %s: exit %d, stderr %q, want it to contain %q", test.flag, test.value, code, stderr, test.want)
		}
	}
}

// TestPlanRefusesOpenSlots checks that there is no plan while a slot is open,
// and that the message names the command to close it.
func TestPlanRefusesOpenSlots(t *testing.T) {
	path := nodesFile(t, " [30->-"+strings.Repeat("c", 40)+"] [31->-"+strings.Repeat("c", 40)+"]")
	for _, more := range [][]string{nil, {"--emit", "plan"}, {"--emit", "redis-cli"}} {
		code, stdout, stderr := analyze(t, "", append([]string{"plan", "testdata/shop.csv", "--topology", path}, more...)...)
		if code != exitFailed || stdout != "" || !strings.Contains(stderr, "slots are open: 30-31 (the first from 10.0.0.2:6379 to 10.0.0.3:6379)") ||
			!strings.Contains(stderr, "redis-cli --cluster fix 10.0.0.2:6379\n") {
			t.Errorf("%v: exit %d, %q, %s", more, code, stdout, stderr)
		}
	}
}
