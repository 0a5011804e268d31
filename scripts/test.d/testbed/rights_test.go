package testbed

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// root is the folder of the module.
const root = "../../../"

func manual(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile(root + "docs/reference/" + page + ".md")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

var aclRule = regexp.MustCompile(`\+[a-z@|_-]+|[~&][a-z:]*\*`)

// rulesOf returns the ACL rules for row.rights. Each item is a part of a first cell in the manual's
// table, or rules that the manual cannot know, such as those for a workload's commands.
func rulesOf(t *testing.T, rights string, v variant) string {
	t.Helper()
	_, section, _ := strings.Cut(manual(t, "managed-services"), "\n## Rights\n")
	text, table, _ := strings.Cut(section, "\n|")
	if v == sentinel {
		text, _, _ = strings.Cut(text, "In a cluster")
	}
	for item := range strings.SplitSeq(rights, ", ") {
		if strings.HasPrefix(item, "+") {
			text += " " + item
			continue
		}
		needed, optional := cellsOf(t, table, item)
		text += " " + needed
		if v != least {
			text += " " + optional
		}
	}
	return strings.Join(aclRule.FindAllString(text, -1), " ")
}

func cellsOf(t *testing.T, table, name string) (needed, optional string) {
	t.Helper()
	for line := range strings.Lines(strings.NewReplacer("`", "", `\|`, "|").Replace(table)) {
		if cells := strings.Split(line, " |"); len(cells) > 3 && strings.Contains(cells[0], name) {
			return cells[1], cells[2]
		}
	}
	t.Fatalf("the manual lists no rights for %q", name)
	return "", ""
}
