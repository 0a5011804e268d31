package report

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"slotbench/internal/text/output"
	"slotbench/results"
)

func contents(slots int, keys, usedBytes int64) results.NodeContents {
	return results.NodeContents{Slots: &slots, Keys: &keys, UsedBytes: &usedBytes}
}

// emptiedSource returns a run whose second migration empties a node that peaks at some bytes. The
// destination has a higher peak, and was not read before.
func emptiedSource(peakBytes int64) *results.Record {
	rec := scaledOutAndIn(2)
	m := &rec.Migrations[1]
	m.Roles.Source.During.UsedBytes = new(int64(3_980_000))
	m.Nodes = []results.MigrationNode{
		{Addr: "a:1", Source: true, Before: contents(5, 1300, 41e6), After: contents(0, 0, 4e6), PeakBytes: &peakBytes},
		{Addr: "b:1", Destination: true, Before: results.NodeContents{Slots: new(0)}, After: contents(5, 1300, 40e6), PeakBytes: new(int64(90e6))},
	}
	return rec
}

func TestMigrationByNode(t *testing.T) {
	runs := []*results.Record{emptiedSource(46e6), emptiedSource(52e6)}
	for _, c := range []struct {
		runs         int
		format       string
		want, unwant string
	}{
		{1, output.Table, "a:1 5 → 0 1,300 → 0 41.0 MB → 4.00 MB ≥46.0 MB b:1 0 → 5 – → 1,300 – → 40.0 MB ≥90.0 MB", "3.98 MB"},
		{1, "csv-migration-nodes", ",2,a:1,true,false,5,0,1300,0,41000000,4000000,46000000,false,false,peak_memory_bytes:at_least", ",1,a:1"},
		{1, "csv-migration-nodes", ",2,b:1,false,true,0,5,,1300,,40000000,90000000,", "NaN"},
		{1, "csv-roles", ",3980000,", "46000000"},
		{2, output.Markdown, "peak memory of source | ≥46.0 MB", "peak memory of source | ≥90"},
		{2, output.Markdown, "peak memory of any node | ≥90.0 MB", "peak memory of any node | ≥46"},
		{2, "csv-table", ",migration_2_after_ops_per_s", "NaN"},
		{2, "csv-table", ",46000000,90000000", "NaN"},
		{2, "csv-table", "source_peak_memory_bytes:at_least", "NaN"},
	} {
		var out strings.Builder
		if err := WriteRuns(&out, c.format, runs[:c.runs], []string{"a", "b"}[:c.runs], Options{}); err != nil {
			t.Fatal(err)
		}
		if text := strings.Join(strings.Fields(out.String()), " "); !strings.Contains(text, c.want) || strings.Contains(text, c.unwant) {
			t.Errorf("%s of %d runs lacks %q, or has %q:\n%.6000s", c.format, c.runs, c.want, c.unwant, &out)
		}
	}
}

func TestKeysOfAReplicaAreMarked(t *testing.T) {
	rec := emptiedSource(46e6)
	source := &rec.Migrations[1].Nodes[0]
	source.After = contents(0, 2200, 50e6)
	source.After.Replica = true
	if text := summary(t, rec, Options{}); !strings.Contains(text, "1,300 → 2,200 (R)") || !strings.Contains(text, "its keys are copies") {
		t.Error(text)
	}
}

func TestOlderRecordHasNoTableByNode(t *testing.T) {
	rec := emptiedSource(46e6)
	rec.Migrations[1].Nodes = nil
	var out strings.Builder
	if err := Table(&out, rec, Options{}); err != nil || strings.Contains(out.String(), "Nodes before") || !strings.Contains(out.String(), "3.98 MB") {
		t.Errorf("error %v:\n%s", err, &out)
	}
}

// Twenty large nodes give slots to a new one. The last of them has the highest peak, but gives the fewest.
func TestSummaryOfManyNodesIsShort(t *testing.T) {
	rec := scaledOutAndIn(2)
	m := &rec.Migrations[0]
	for i := range 20 {
		m.Nodes = append(m.Nodes, results.MigrationNode{
			Addr: fmt.Sprintf("192.0.2.%d:16379", 100+i), Source: true, PeakBytes: new(int64(30e9 + i*1e9)),
			Before: contents(819, 123_456_789, 25e9), After: contents(770+i, 117_456_789, 24e9),
		})
	}
	m.Nodes = append(m.Nodes, results.MigrationNode{Addr: "new:1", Destination: true, Before: contents(0, 0, 1e6), After: contents(790, 120e6, 20e9)})
	_, text, _ := strings.Cut(summary(t, rec, Options{Width: 80}), "Nodes before")
	text, _, found := strings.Cut(text, "… and 16 nodes more")
	t.Log(text)
	if !found || !strings.Contains(text, "new:1") || !strings.Contains(text, "≥49.0 GB") || strings.Count(text, "\n") > 2+2*summaryNodes {
		t.Errorf("want five nodes, with the new one and the highest peak:\n%s", text)
	}
	for line := range strings.SplitSeq(text, "\n") {
		if utf8.RuneCountInString(line) > 80 {
			t.Errorf("too wide: %s", line)
		}
	}
}

func TestSummaryOfADefaultRunHasNoNodes(t *testing.T) {
	for _, chosen := range []bool{false, true} {
		rec := scaledOutAndIn(2)
		rec.Migrations[0].Nodes = []results.MigrationNode{{Addr: "old:1", Source: true, Before: contents(9, 90, 2e6), After: contents(4, 40, 1e6)}}
		rec.Config.MigrationChosen = chosen
		if text := summary(t, rec, Options{Width: 80}); strings.Contains(text, "Nodes before") == chosen {
			t.Errorf("if loadgen has chosen the migration (%t), the summary is\n%s", chosen, text)
		}
	}
}
