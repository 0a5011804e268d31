package command

import (
	_ "embed"
	"slices"
	"strings"
)

// commandsText describes each command. The beginning of the file explains the
// format.
//
//go:embed commands.txt
var commandsText string

// readDocs parses the descriptions and returns them keyed by full command name.
func readDocs(text string) map[string]Doc {
	docs := make(map[string]Doc)
	group := ""
	for block := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		if heading, isHeading := strings.CutPrefix(block, "== "); isHeading {
			group = heading
			continue
		}
		lines := strings.Split(block, "\n    ")
		if len(lines) < 3 {
			continue // a comment
		}
		d := Doc{Group: group, Summary: lines[1]}
		name := ""
		name, d.Syntax, _ = strings.Cut(lines[0], " ")
		d.Since, d.Complexity, _ = strings.Cut(lines[2], ", ")
		for _, line := range lines[3:] {
			switch word, rest, _ := strings.Cut(line, " "); word {
			case "deprecated":
				d.DeprecatedSince, d.ReplacedBy, _ = strings.Cut(rest, ": ")
			case "internal":
				d.Internal = true
			case "tips":
				d.Tips = strings.Fields(rest)
			default:
				panic("command: commands.txt has an unknown line: " + line)
			}
		}
		docs[name] = d
	}
	return docs
}

// help replies with the subcommands of the running command's container.
func (c *Context) help() {
	container := c.byName[strings.ToLower(string(c.Args[0]))]
	if container.Group == "cluster" && c.Cluster == nil {
		c.Error(errNoCluster)
		return
	}
	var lines []string
	for _, sub := range container.Subcommands {
		if sub.Name == "help" || !c.has(&sub) {
			continue
		}
		lines = append(lines, strings.TrimSpace(strings.ToUpper(sub.Name)+" "+sub.Syntax), "    "+sub.Summary+".")
	}
	c.replyHelp(lines)
}

// replyHelp replies to the subcommand HELP. lines describes the other
// subcommands.
func (c *Context) replyHelp(lines []string) {
	title := strings.ToUpper(string(c.Args[0])) + " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:"
	c.simpleStrings(c.Array, slices.Concat([]string{title}, lines, []string{"HELP", "    Prints this help."}))
}
