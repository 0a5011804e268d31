package keyset

import (
	"bufio"
	"strings"
	"testing"

	"slotbench/internal/redis/slot"
)

func rowNodesOf(t *testing.T, text string) []string {
	if rows := readRowNodes(t.Context(), bufio.NewReaderSize(strings.NewReader(text), sniffBytes)); rows != nil {
		return rows.BySlot
	}
	return nil
}

func TestNodesOfRows(t *testing.T) {
	const header = "key,size_in_bytes,slot,node\n"
	for text, want := range map[string]string{
		header + "a,1,5,n:1\n\"b,\n\",1,9,'=x\n":               "n:1=x",
		"node;key;size_in_bytes;slot\r\nn;a;1;5\r\n":           "n",
		header + "a,1,5,n\nb,1,5,other\n":                      "",
		header + "a,1,5,n\nb,1,6,\n":                           "",
		"key, size_in_bytes, slot, node\n\"a\", 1, 5, \"n\"\n": "n",
		`{"key":"a","slot":5,"node":"n"}` + "\n":               "n",
		`{"key":"a","slot":5}` + "\n":                          "",
		header + "a,1,16384,n\n":                               "",
		"key,node,slot\na,n,5\n":                               "",
	} {
		if got := strings.Join(rowNodesOf(t, text), ""); got != want {
			t.Errorf("%q: nodes %q, want %q", text, got, want)
		}
	}
}

func FuzzRowNodes(f *testing.F) {
	f.Add("key,size_in_bytes,slot,node\na,1,5,n:1\n")
	f.Add(`{"key":"a","slot":5,"node":"n","cluster":"5@n"}`)
	f.Fuzz(func(t *testing.T, text string) {
		if nodes := rowNodesOf(t, text); nodes != nil && len(nodes) != int(slot.DefaultCount) {
			t.Errorf("%d slots", len(nodes))
		}
	})
}
