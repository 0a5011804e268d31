package profile

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/keys/template"
	"slotbench/internal/text/human"
	"slotbench/workloads"
)

// maxNameBytes limits the name of a family. Each operation repeats it, and a file has a limit too.
const maxNameBytes = 48

// keyPrefix returns what the keys of the i-th family begin with, from 0. It consists of
// letters, so that an analysis of the keys finds a separate template for each family.
func keyPrefix(i int) string { return string([]byte{'f' + byte(i/26), 'a' + byte(i%26)}) }

// keyPrefixBytes is the length of every keyPrefix.
const keyPrefixBytes = len("fa")

// nextName returns the name of the next family, which stands for the keys of some templates.
// A name is only a label: it changes no key and no request.
func (f *Fitted) nextName(s Shape, templates ...*template.Template) string {
	if !s.KeyNames {
		return keyPrefix(len(f.Spec.Families))
	}
	pattern := template.Other
	if len(templates) == 1 && templates[0] != nil {
		pattern = patternName(templates[0].Text)
	}
	name := pattern
	for n := 2; slices.ContainsFunc(f.Spec.Families, func(in workloads.Family) bool { return in.Name == name }); n++ {
		name = fmt.Sprintf("%s#%d", pattern, n)
	}
	return name
}

// patternName returns a pattern as a short, printable name. It has no spaces, because the YAML
// writer leaves some texts with spaces unquoted that it cannot read back, such as "? a".
func patternName(pattern string) string {
	if pattern == "" {
		return "<empty>"
	}
	name := strings.ReplaceAll(human.Clean(pattern), " ", "_")
	for at := range name {
		if at >= maxNameBytes {
			return name[:at] + "…"
		}
	}
	return name
}
