package gist

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
)

// Extension ends the name of a stored gist. A program stores one if its report cannot be made again
// without the inputs.
const Extension = ".gist"

// schema is the version of the file's format. The file has types of its own, so that those of
// package human may change.
const schema = 1

type storedGist struct {
	Schema   int             `json:"schema"`
	Title    string          `json:"title"`
	Origin   string          `json:"origin,omitempty"`
	Sections []storedSection `json:"sections"`
}

type storedSection struct {
	Gap     bool           `json:"gap,omitempty"`
	Lead    []storedLine   `json:"lead,omitempty"`
	Columns []storedColumn `json:"columns,omitempty"`
	Rows    [][]string     `json:"rows,omitempty"`
	Notes   []storedLine   `json:"notes,omitempty"`
}

type storedLine struct {
	Text     string `json:"text"`
	Item     bool   `json:"item,omitempty"`
	Indented bool   `json:"indented,omitempty"`
	Tone     string `json:"tone,omitempty"`
	Script   string `json:"script,omitempty"`
}

type storedColumn struct {
	Head     string `json:"head"`
	Kind     string `json:"kind"`
	Shortens bool   `json:"shortens,omitempty"`
}

var (
	kindNames = []string{human.NumberColumn: "number", human.TextColumn: "text", human.NameColumn: "name"}
	tones     = []human.Tone{human.Good, human.Fair, human.Bad, human.Strong}
)

// Encode returns the gist as a file in JSON. It leaves out how a page lays out the sections.
func (g Gist) Encode() ([]byte, error) {
	text, err := json.Marshal(storedGist{Schema: schema, Title: g.Title, Origin: g.Origin, Sections: lists.Map(g.Sections, storeSection)})
	return append(text, '\n'), err
}

func storeSection(s human.Section) storedSection {
	stored := storedSection{Gap: s.Gap, Lead: lists.Map(s.Lead, storeLine), Notes: lists.Map(s.Notes, storeLine)}
	if s.Table != nil {
		stored.Columns = lists.Map(s.Table.Columns, storeColumn)
		stored.Rows = s.Table.Rows
	}
	return stored
}

func storeLine(l human.Line) storedLine {
	return storedLine{Text: l.Text, Item: l.Item, Indented: l.Indented, Tone: l.Tone.String(), Script: l.Script}
}

func storeColumn(c human.Column) storedColumn {
	return storedColumn{Head: c.Head, Kind: kindNames[c.Kind], Shortens: c.Shortens()}
}

// Decode returns the gist in a file that Encode has made.
func Decode(text []byte) (Gist, error) {
	var version struct {
		Schema int `json:"schema"`
	}
	if err := json.Unmarshal(text, &version); err != nil {
		return Gist{}, err
	}
	if version.Schema != schema {
		return Gist{}, fmt.Errorf("it has the schema %d, and this program reads %d", version.Schema, schema)
	}
	var stored storedGist
	if err := json.Unmarshal(text, &stored); err != nil {
		return Gist{}, err
	}
	if len(stored.Sections) == 0 {
		return Gist{}, errors.New("it has no section")
	}
	g := Gist{Title: stored.Title, Origin: stored.Origin}
	for i, s := range stored.Sections {
		table, err := s.table()
		if err != nil {
			return Gist{}, fmt.Errorf("section %d: %w", i+1, err)
		}
		g.Sections = append(g.Sections, human.Section{
			Gap: s.Gap, Lead: lists.Map(s.Lead, storedLine.line), Table: table, Notes: lists.Map(s.Notes, storedLine.line),
		})
	}
	return g, nil
}

// table returns the section's table, or nil if it has none.
func (s storedSection) table() (*human.Table, error) {
	if len(s.Rows) == 0 {
		return nil, nil
	}
	if len(s.Columns) == 0 {
		return nil, errors.New("its table has no column")
	}
	t := &human.Table{}
	for i, c := range s.Columns {
		kind := slices.Index(kindNames, c.Kind)
		if kind < 0 {
			return nil, fmt.Errorf("%q is no kind of column", c.Kind)
		}
		t.Columns = append(t.Columns, human.Column{Head: c.Head, Kind: human.ColumnKind(kind)})
		if c.Shortens {
			t.Shortening(i)
		}
	}
	for _, row := range s.Rows {
		if len(row) != len(t.Columns) {
			return nil, fmt.Errorf("a row has %s, and its table %s", human.Counted(len(row), "cell"), human.Counted(len(t.Columns), "column"))
		}
		t.Add(row...)
	}
	return t, nil
}

func (l storedLine) line() human.Line {
	line := human.Line{Text: l.Text, Item: l.Item, Indented: l.Indented, Script: l.Script}
	if i := slices.IndexFunc(tones, func(t human.Tone) bool { return t.String() == l.Tone }); i >= 0 {
		line.Tone = tones[i]
	}
	return line
}
