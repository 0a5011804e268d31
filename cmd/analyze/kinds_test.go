package main

import (
	"fmt"
	"strings"
	"testing"
)

// TestTheCauseIsTheKey checks that the report blames the key that holds most of
// a slot's bytes, not the hash tag that the key shares with others.
func TestTheCauseIsTheKey(t *testing.T) {
	input := "key,bytes\n{u}:basket,9100\n{u}:name,500\n{u}:mail,400\na,100\nb,100\nc,100\n"
	code, text, stderr := analyze(t, input, "keys", "-", "--by", "bytes", "--details")
	if code != exitOK || !strings.Contains(text, "the key {u}:basket") || !strings.Contains(text, "{u}:basket 91.0 %") {
		t.Errorf("exit %d: %s%s", code, stderr, text)
	}
}

// TestTreeOfKinds checks the tree, the advice, --prefix, and that the HTML
// page escapes the names of keys.
func TestTreeOfKinds(t *testing.T) {
	var input strings.Builder
	input.WriteString("key,bytes,type,ttl,idle\n")
	for i := range 1000 {
		ttl, idle := 60, 1
		if i%10 == 0 {
			ttl, idle = -1, 40*86400
		}
		fmt.Fprintf(&input, "shop:cart:%d,3000,hash,%d,%d\nshop:item:%d:name,500,string,-1,1\n", i, ttl, idle, i)
	}
	input.WriteString("<script>alert(1)</script>,1000000,string,-1,1\n")
	code, text, stderr := analyze(t, input.String(), "keys", "-")
	text = strings.Join(strings.Fields(text), " ") // the width of columns does not matter
	for _, want := range []string{
		"shop: 77.8 % 2,000 1.75 kB",
		"shop:cart:* 66.7 % 1,000 3.00 kB 3.00 MB hash 10.0 %",
		"The big key <script>alert(1)</script> takes 1.00 MB (22.2 %).",
		"100 of the 1,000 keys shop:cart:* never expire, though the others do: 300 kB.",
		"1,101 keys never expire: 1.80 MB, 40.0 % of the memory.",
		"100 keys were not used for 30 days: 300 kB, 6.7 % of the memory.",
	} {
		if code != exitOK || !strings.Contains(text, want) {
			t.Errorf("exit %d; want success and %q in the output: %s%s", code, want, stderr, text)
		}
	}
	if text, _ := analyzeOK(t, input.String(), "keys", "-", "--prefix", "shop:item:*:"); !strings.Contains(text, "shop:item:*:name  11.1 %") || strings.Contains(text, "cart") {
		t.Errorf("with --prefix, want only the kinds below shop:item:*:; got %s", text)
	}
	code, page, _ := analyze(t, input.String(), "keys", "-", "--format", "html")
	_, treemap, _ := strings.Cut(page, "Key patterns by share")
	wide, _, _ := strings.Cut(treemap, `<div class="narrow">`)
	if code != exitOK || strings.Contains(page, "<script") || !strings.Contains(page, "&lt;script&gt;alert") || strings.Count(wide, `class="box"`) != 3 {
		t.Errorf("exit %d: %s", code, page)
	}
}
