package command

import (
	"maps"
	"testing"
)

// TestCommandsHaveDocs checks that commands.txt describes each command of the
// server, and no others.
func TestCommandsHaveDocs(t *testing.T) {
	table, docs := newTable(groups()), readDocs(commandsText)
	unused := maps.Clone(docs)
	for _, cmd := range table.all {
		if table.relayed[cmd.full] == cmd {
			continue
		}
		delete(unused, cmd.full)
		if d := docs[cmd.full]; d.Group == "" || d.Summary == "" || d.Since == "" || d.Complexity == "" {
			t.Errorf("commands.txt does not describe %s: %+v", cmd.full, d)
		}
	}
	for name := range unused {
		t.Errorf("commands.txt describes %s, which is not in the table", name)
	}
}
