package configfile

import (
	"slices"
	"strings"
)

// Edit holds the new lines for one parameter of a configuration file.
type Edit struct {
	Names []string // all names of the parameter; new lines use the first one
	// Values holds the quoted text after the name, one entry for each line. If
	// it is empty, the parameter is removed from the file.
	Values []string
	// Last puts the lines at the end of the file, after all include directives.
	Last bool
}

// mark is the comment that precedes the lines that Rewrite appends.
const mark = "# Appended by CONFIG REWRITE"

// Rewrite returns the text with the edits applied. The new lines of a parameter
// replace its last old line; if there is none, they are appended. All other
// lines, including comments, stay as they are.
func Rewrite(text string, edits []Edit) string {
	lines := slices.Collect(strings.Lines(text))
	if n := len(lines); n > 0 && !strings.HasSuffix(lines[n-1], "\n") {
		lines[n-1] += "\n"
	}
	marked := slices.ContainsFunc(lines, func(line string) bool { return strings.TrimSpace(line) == mark })
	var added []string
	for _, edit := range edits {
		at, name := -1, edit.Names[0]
		for i, line := range lines {
			words, err := split(line)
			if err != nil || len(words) == 0 || !slices.Contains(edit.Names, strings.ToLower(words[0])) {
				continue
			}
			at, name = i, words[0]
			lines[i] = ""
		}
		var written strings.Builder
		for _, value := range edit.Values {
			written.WriteString(name + " " + value + "\n")
		}
		if at >= 0 && !edit.Last {
			lines[at] = written.String()
		} else if written.Len() > 0 {
			added = append(added, written.String())
		}
	}
	if len(added) > 0 && !marked {
		lines = append(lines, "\n"+mark+"\n")
	}
	return strings.Join(append(lines, added...), "")
}
