package gist

import (
	"io"
	"reflect"
	"strings"
	"testing"

	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
)

func tableOf(cell string) *human.Table {
	t := human.NewTable("key", "bytes").Names(0).Shortening(0)
	t.Add(cell, "1")
	return t
}

func example() *human.Document {
	return &human.Document{
		Title:    "Keys",
		Commands: "no-command",
		Notices:  notice.List{{Severity: notice.Warning, Text: "yes-warning"}, {Severity: notice.Note, Text: "no-note"}},
		Sections: []human.Section{
			{Lead: []human.Line{{Text: "yes-lead", Tone: human.Bad, Link: "later"}}},
			{Role: human.Detail, Lead: human.Say("no-detail")},
			{Only: human.OnTerminal, Table: tableOf("no-terminal")},
			{Role: human.Detail, Title: "yes-title", Table: tableOf("yes-main"), Notes: []human.Line{human.Item("yes-footnote")}},
			{Table: tableOf("no-body")},
			{Role: human.Evidence, Table: tableOf("no-evidence")},
			{Role: human.Answer, Lead: human.Say("yes-conclusion")},
		},
	}
}

func TestGistHasAnswerMainTableAndWarnings(t *testing.T) {
	var out strings.Builder
	if err := Summary([]Part{{Of(example()), "hot"}}).Markdown(&out); err != nil {
		t.Fatal(err)
	}
	rest := out.String()
	if strings.Contains(rest, "no-") || strings.Contains(rest, "<details>") {
		t.Errorf("it has too much:\n%s", &out)
	}
	for _, want := range []string{"## 1. Keys", "From hot", "yes-lead", "yes-title", "yes-main", "yes-footnote", "yes-conclusion", "yes-warning"} {
		var found bool
		if _, rest, found = strings.Cut(rest, want); !found {
			t.Fatalf("%q is missing or out of order:\n%s", want, &out)
		}
	}
}

func TestStoredGistShowsTheSame(t *testing.T) {
	original := Of(example())
	text, err := original.Encode()
	if err != nil {
		t.Fatal(err)
	}
	stored, err := Decode(text)
	if err != nil {
		t.Fatal(err)
	}
	shown := func(g Gist) []human.Section { return Summary([]Part{{Gist: g}}).Filled(human.OnTerminal) }
	if !reflect.DeepEqual(shown(stored), shown(original)) {
		t.Errorf("got  %+v\nwant %+v", shown(stored), shown(original))
	}
}

var damaged = map[string]string{
	`{"schema": 2, "sections": 7}`:                "schema 2",
	`{"schema": 1`:                                "unexpected end",
	`{"schema": 1}`:                               "no section",
	`{"schema": 1, "sections": [{"rows": [[]]}]}`: "no column",
	`{"schema": 1, "sections": [{"columns": [{"kind": "date"}], "rows": [["a"]]}]}`:      "no kind",
	`{"schema": 1, "sections": [{"columns": [{"kind": "text"}], "rows": [["a", "b"]]}]}`: "2 cells",
}

func TestDamagedGistIsRefused(t *testing.T) {
	for text, want := range damaged {
		if _, err := Decode([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func FuzzDecode(f *testing.F) {
	whole, _ := Of(example()).Encode()
	f.Add(whole)
	for text := range damaged {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if g, err := Decode(text); err == nil {
			doc := Summary([]Part{{Gist: g}})
			_ = doc.Markdown(io.Discard)
			_ = doc.Terminal(io.Discard, human.Style{Width: 80})
		}
	})
}
