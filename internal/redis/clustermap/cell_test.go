package clustermap

import "testing"

func TestCellReadsBack(t *testing.T) {
	const text = "0-99+200-16383@10.0.0.1:7000 100-199@night%2Fa%20b%2C@c.rdb none@%5B::1%5D:7000"
	names, owners := ParseCell(text)
	if len(names) != 3 || names[1] != "night/a b,@c.rdb" || owners.Owner(100) != 1 || Cell(owners, false) != text {
		t.Fatalf("got %q as %s", names, Cell(owners, false))
	}
	if names, guessed := ParseCell(Cell(owners, true)); len(names) != 3 || guessed != nil {
		t.Errorf("guessed slots came back as facts, or without the names: %q", names)
	}
}

func FuzzCell(f *testing.F) {
	f.Add("0-99+200@a:1 none@b unknown@c")
	f.Fuzz(func(t *testing.T, text string) {
		if names, owners := ParseCell(text); owners != nil && len(owners.Nodes) != len(names) {
			t.Errorf("%d nodes for %q", len(owners.Nodes), names)
		}
	})
}
