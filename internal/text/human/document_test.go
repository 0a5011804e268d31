package human

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

// hostile is a key name full of characters that are special to terminals,
// Markdown or HTML. None of them may take effect.
const hostile = "a|b`*_<b>[x](y)\\|~$#&amp;\x1b[31m\n\u202e:100:"

func sample() *Document {
	t := NewTable("key", "slot", "keys", "share").Names(0)
	t.Add("user:1", "10778", "94", "13.9 %")
	t.Add(hostile, "5", "1,234", "0.05 %")
	facts := Facts()
	facts.Add("machine", "two processors that the servers and the load generator share, 21.0 % of the time with a task that waits")
	return &Document{Title: "A title", Sections: []Section{
		{Lead: Say("- is a sentence.")},
		{Title: "Nothing"},
		{Title: "Keys", Lead: Say("The heaviest come first."), Drawing: []string{"  0 ..@.."}, Table: t, Notes: []Line{Item("one").As(Fair), Item("two"), {Text: "The end."}}},
		{Title: "Facts", Table: facts},
	}}
}

func TestTerminal(t *testing.T) {
	var out bytes.Buffer
	if err := sample().Terminal(&out, Style{Width: 60, Color: true}); err != nil {
		t.Fatal(err)
	}
	want := strings.ReplaceAll("¢[1mA title¢[0m\n"+
		"- is a sentence.\n"+
		"\n¢[1mKeys¢[0m\n"+
		"The heaviest come first.\n"+
		"  0 ..@..\n"+
		" key                                     slot   keys   share\n"+
		" user:1                                 10778     94  13.9 %\n"+
		" a|b`*_<b>[x](y)\\|~$#&amp;�[31m �:100:      5  1,234  0.05 %\n"+
		"¢[33;1m- one¢[0m\n"+
		"- two\n"+
		"The end.\n"+
		"\n¢[1mFacts¢[0m\n"+
		" machine  two processors that the servers and the load\n"+
		"          generator share, 21.0 % of the time with a task\n"+
		"          that waits\n", "¢", "\x1b")
	if got := out.String(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestMarkdown(t *testing.T) {
	var out bytes.Buffer
	if err := sample().Markdown(&out); err != nil {
		t.Fatal(err)
	}
	want := `# A title

\- is a sentence.

## Keys

The heaviest come first.

§§§
  0 ..@..
§§§

| key                                                  |  slot |  keys |  share |
|:-----------------------------------------------------|------:|------:|-------:|
| §user:1§                                             | 10778 |    94 | 13.9 % |
| a\|b\§\*\_\<b\>\[x\](y)\\\|\~\$\#\&amp;�\[31m �:100: |     5 | 1,234 | 0.05 % |

- one
- two

The end.

## Facts

- **machine** two processors that the servers and the load generator share, 21.0 % of the time with a task that waits
`
	if got := out.String(); got != strings.ReplaceAll(want, "§", "`") {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestCode(t *testing.T) {
	for text, want := range map[string]string{
		"user:100:cart": "`user:100:cart`", "a|b": "`a\\|b`", "a`b": "``a`b``", "`": "`` ` ``", " x ": "`  x  `", " ": "", "": "",
	} {
		if got := code(text); got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

func TestSheetText(t *testing.T) {
	for text, want := range map[string]string{"": "", "a=1": "a=1", "=1+1": "'=1+1", "-1": "'-1", "@x": "'@x", "'a": "''a"} {
		if got := SheetText(text); got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

// A table that is too wide must continue below, repeating its first column, and
// must not lose a cell.
func TestFolded(t *testing.T) {
	table := NewTable("", "first", "second", "third")
	table.Add("a", strings.Repeat("1", 30), strings.Repeat("2", 30), "3")
	parts := table.folded(45)
	if len(parts) != 2 || parts[0].Heads()[1] != "first" || !slices.Equal(parts[1].Heads(), []string{"", "second", "third"}) || parts[1].Rows[0][0] != "a" {
		t.Errorf("%d parts: %+v", len(parts), parts)
	}
	if whole := table.folded(0); len(whole) != 1 || whole[0] != table {
		t.Error("folded(0) did not return the original table; width 0 means no limit")
	}
}

// No name may break out of its cell: a terminal must not receive control characters,
// and Markdown must not contain additional cells or lines.
func FuzzNames(f *testing.F) {
	f.Add(hostile)
	f.Add("\\")
	f.Add("`|`")
	f.Fuzz(func(t *testing.T, name string) {
		table := NewTable("key", "slot").Names(0)
		table.Add(name, "1")
		doc := &Document{Title: name, Sections: []Section{{Title: "keys " + name, Lead: Say(name), Table: table, Notes: []Line{Item(name)}}}}
		var text, markdown bytes.Buffer
		if err := doc.Terminal(&text, Style{Width: 40}); err != nil {
			t.Fatal(err)
		}
		for _, r := range text.String() {
			if r < ' ' && r != '\n' || r == 0x7f || r == 0x9b {
				t.Fatalf("terminal output contains a control character: %q", text.String())
			}
		}
		if err := doc.Markdown(&markdown); err != nil {
			t.Fatal(err)
		}
		lines := strings.Split(markdown.String(), "\n")
		row := lines[len(lines)-4]
		if len(lines) != 12 || !utf8.ValidString(row) || cells(row) != 2 {
			t.Fatalf("got Markdown %q, want 12 lines and a valid row of 2 cells", lines)
		}
	})
}

// cells returns the number of cells that GitHub finds in a row.
func cells(row string) int {
	n := -1
	for i := 0; i < len(row); i++ {
		switch row[i] {
		case '\\':
			i++
		case '|':
			n++
		}
	}
	return n
}
