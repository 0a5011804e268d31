package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/testkit"
)

func TestGuessedSlotsAreNoFacts(t *testing.T) {
	testkit.Long(t)
	folder := queueDumps(t)
	for _, format := range []string{"table", "markdown", "html"} {
		expect(t, []string{"keys", folder, "--by", "keys", "--details", "--format", format},
			"the hash tag {", "slot ranges of the nodes are unknown", "!more slots", "!uneven ownership", "! 0 slots", "!-16383")
	}
	expect(t, []string{"keys", folder, "--format", "csv-nodes"}, ",slots_guessed,", ",true,", "!,false,")
	expect(t, []string{"keys", folder, "--format", "csv-table"}, "!-16383")
	expect(t, []string{"keys", folder, "--format", "json"}, `"slots_guessed":true`, "#empty_slots_assumed")
	expect(t, []string{"plan", folder}, "empty slots are assumed", "!0 → 2,73")
	expect(t, []string{"plan", folder, "--format", "csv-nodes"}, ",slots_guessed,", ",true,", "!,false,")
}

// TestEqualTagsAreListedButNotBlamed has nine of them, of which four fall on the first of three nodes.
func TestEqualTagsAreListedButNotBlamed(t *testing.T) {
	all := numbered("user:%d", 2000, 10)
	for i := range 9 {
		all = append(all, numbered(fmt.Sprint("{t", i, "}:%d"), 111, 10)...)
	}
	file := writeKeys(t, all)
	expect(t, []string{"keys", file, "--nodes", "3", "--by", "keys", "--details"}, "too few to fall evenly", "!the hash tag {", "!The hash tag {")
	if a := keysReport(t, "", file, "--nodes", "3").Attribution[0]; a.Cause != "too few hash tags" || len(a.Tags) != 4 {
		t.Errorf("the cause is %q, with the tags %v", a.Cause, a.Tags)
	}
}

func TestSeveralSizes(t *testing.T) {
	testkit.Long(t)
	file := writeKeys(t, append(numbered("user:%d", 1800, 10), numbered("{acme}:%d", 200, 10)...))
	args := []string{"keys", file, "--nodes", "3, 6,12,6"}
	last := fmt.Sprintf("%.3f", keysReport(t, "", file, "--nodes", "12").Skew.Keys.MaxOverMean)
	for _, format := range []string{"table", "markdown", "html"} {
		expect(t, append(args, "--format", format), "3, 6 and 12 assumed nodes", last, "--nodes 3 --by bytes")
	}
	expect(t, append(args, "--format", "csv-skew"), ",nodes,", ",3,,\n", ",6,,\n", ",12,,\n")
	if r := keysReport(t, "", args[1:]...); len(r.ByNodes) != 3 || len(r.ByNodes[2].Nodes) != 12 || r.ByNodes[0].Skew.Keys != r.Skew.Keys {
		t.Errorf("by_nodes = %+v", r.ByNodes)
	}
	expect(t, []string{"keys", file, "--nodes", "1,2"}, "1 and 2 assumed nodes")
	expect(t, []string{"keys", file, "--nodes", "6", "--nodes", "4"}, "on 4 assumed nodes")
	for _, flags := range []string{"3,x", "3,0", "3,", "3,6 --node 0", "3,6 --topology " + file} {
		if code, _, stderr := analyze(t, "", append([]string{"keys", file, "--nodes"}, strings.Fields(flags)...)...); code != exitUsage || strings.Contains(stderr, "strconv") {
			t.Errorf("--nodes %s: exit %d: %s", flags, code, stderr)
		}
	}
}

func TestALineOfSpacesIsEmpty(t *testing.T) {
	for _, text := range []string{"a:1\n  \nb:2\n", " \na:1\nb:2\n   ", "a:1\r\n \r\n b:2\r\n", "\"a\"\n \n\"  \"\n"} {
		if r := keysReport(t, text, "-", "--slots", "1024"); r.Keys != 2 || r.BlankLines == 0 {
			t.Errorf("%q: %d keys and %d blank lines, want 2 keys", text, r.Keys, r.BlankLines)
		}
	}
	if r := keysReport(t, "a\n \n", "-", "--input", "raw"); r.Keys != 2 {
		t.Errorf("raw: %d keys, want 2", r.Keys)
	}
}

func TestAnExportThatWasCutShortLacksNodes(t *testing.T) {
	testkit.Long(t)
	keys := numbered("user:%d", 1500, 10)
	files := tree{"a.rdb": rdbOf(shard(keys, 0, 3)), "b.rdb": rdbOf(shard(keys, 1, 3)), "c.rdb": rdbOf(shard(keys, 2, 3))}
	rows := strings.SplitAfter(expect(t, []string{"dump", files.folder(t)}), "\n")
	head := strings.Join(rows[:1+len(keys)-len(shard(keys, 2, 3))], "")
	expect(t, []string{"keys", writeFile(t, "head.csv", head)}, "on 2 nodes", "#missing_keys")
}

// TestTheReportBeginsWithTheSlotSkew has the keys b, c and a on the first, second and third node.
func TestTheReportBeginsWithTheSlotSkew(t *testing.T) {
	const keys = "key,bytes,ops\nb,400,1\nc,100,1\na,100,8\n"
	for flags, want := range map[string]string{
		"":            "Slot skew: 2.000 by bytes, on node 0 of 3 (assumed), caused by the key b.\n",
		"--by ops":    "Slot skew: 2.400 by requests, on node 2 ",
		"--by keys":   "Slot skew: 1.000 by keys, ",
		"--nodes 3,6": "Slot skew: 2.000 and 4.000 by bytes, on 3 and 6 assumed nodes.\nCause: the key b.\n3 keys take 600 B in all.\n",
		"--nodes 1":   "3 keys take",
		"--format csv-table": "node,keys,memory_bytes,requests,cpu_us,load_share,skew_ratio,nodes,slots,ranges,metric,topology_assumed,cause," +
			"largest,largest_share,covered_slots,filter\n0,1,400,1,,0.6666667,2,3,5461,0-5460,bytes,true,the key b,,,,\n1,1,100,1,,0.1666667,0.5,3,5462,5461-10922,bytes,true,,",
	} {
		if _, stdout, stderr := analyze(t, keys, strings.Fields("keys - "+flags)...); !strings.HasPrefix(stdout, want) {
			t.Errorf("%q: got %.400q %s, want %q", flags, stdout, stderr, want)
		}
	}
}

// The tags {b} and {c} are on different nodes, so spreading one leaves the other.
func TestTheSkewWithoutTagsNamesThem(t *testing.T) {
	var keys strings.Builder
	for pattern, count := range map[string]int{"{b}:%d\n": 900, "{c}:%d\n": 600, "user:%d\n": 1500} {
		for i := range count {
			fmt.Fprintf(&keys, pattern, i)
		}
	}
	// Without {b}, the node of {c} has 600 + 2,400 / 6 keys, which is twice the mean.
	want := regexp.MustCompile(`Slot skew without it: (1\.9|2\.0)\d+\. Without \{c\} as well, it would be 1\.0`)
	if _, stdout, _ := analyze(t, keys.String(), "keys", "-", "--nodes", "6"); !want.MatchString(stdout) {
		t.Errorf("want %s in:\n%s", want, stdout)
	}
}

func TestALargeTagIsNotAmongTheOthers(t *testing.T) {
	var plain []stored
	for pattern, count := range map[string]int{"user:%d": 300, "cart:%d": 270, "session:%d": 220, "page:%d": 50} {
		plain = append(plain, numbered(pattern, count, 100)...)
	}
	with := func(first, second string) []string {
		file := writeKeys(t, slices.Concat(plain, numbered(first, 80, 100), numbered(second, 80, 100)))
		return []string{"keys", file, "--top", "2", "--nodes", "1"}
	}
	expect(t, with("{acme}:invoice:1%d", "{acme}:invoice:2%d"), "{acme}:invoice:*", "others (2 patterns)", "!Large hash tags")
	expect(t, with("invoice:{acme}:%d", "order:{acme}:%d"), "Large hash tags: {acme} 16.0 % of the bytes.")
}

// The names b and f are on the first of three nodes, and apart on 100 nodes.
// The names c and a are on the two other nodes.
func TestTheHeadlineNamesASecondCause(t *testing.T) {
	tag := func(name string, bytes int) []stored { return numbered("{"+name+"}:%d", bytes/1000, 1000) }
	key := func(name string, bytes int) []stored { return []stored{{name: name, bytes: bytes}} }
	for _, c := range []struct {
		heavy       []stored
		nodes, want string
	}{
		{slices.Concat(key("b", 250_000), tag("f", 220_000)), "3", "caused by the key b and the hash tag {f}.\n"},
		{slices.Concat(key("b", 250_000), tag("f", 100_000)), "3", "caused by the key b.\n"},
		{slices.Concat(key("b", 250_000), key("f", 220_000)), "3", "caused by the key b and the key f.\n"},
		{slices.Concat(key("b", 250_000), key("f", 220_000), key("{f}x", 200_000)), "3", "the key b and the key f, among others.\n"},
		{slices.Concat(key("b", 250_000), tag("f", 220_000), tag("c", 220_000), tag("a", 220_000)), "3", "caused by the key b.\n"},
		{slices.Concat(key("b", 250_000), tag("f", 220_000)), "3,100", "\nCause on 3 nodes: the key b and the hash tag {f}.\nCause on 100 nodes: the key b, closely followed by the hash tag {f} on another node.\n"},
		{slices.Concat(tag("f", 500_000), tag("c", 470_000)), "12", "the hash tag {f}, closely followed by the hash tag {c} on another node.\n"},
		{slices.Concat(tag("f", 500_000), tag("c", 200_000)), "12", "caused by the hash tag {f}.\n"},
		{slices.Concat(key("b", 250_000), key("b", 220_000)), "3", "caused by the key b and others.\n"},
	} {
		expect(t, []string{"keys", writeKeys(t, slices.Concat(numbered("user:%d", 3000, 150), c.heavy)), "--nodes", c.nodes}, c.want)
	}
}

func TestTheMemoryOfAStandaloneDumpComesFirst(t *testing.T) {
	dump := writeFile(t, "dump.rdb", rdbOf(numbered("user:%d", 3000, 10)))
	for flags, want := range map[string]string{
		"":          `^3,000 keys take .*\n.* never expire.*\nSlot skew: .*assumed`,
		"--nodes 3": "^Slot skew: ",
		"--by keys": "^Slot skew: ",
	} {
		if out := expect(t, append([]string{"keys", dump}, strings.Fields(flags)...)); !regexp.MustCompile(want).MatchString(out) {
			t.Errorf("%q: want %s in:\n%s", flags, want, out)
		}
	}
}
