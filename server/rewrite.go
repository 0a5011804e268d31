package server

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"slotbench/internal/base/host"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/outfile"
	"slotbench/server/internal/configfile"
)

// Rewrite writes the current configuration to the configuration file, for
// CONFIG REWRITE. Lines that are up to date stay unchanged.
func (s settings) Rewrite() error {
	s.changing.Lock()
	defer s.changing.Unlock()
	config := s.config.Load().clone()
	if config.File.Path == "" {
		return errNoConfigFile
	}
	text, err := os.ReadFile(config.File.Path)
	if err != nil {
		return rewriteError(err)
	}
	directives, err := configfile.Load(config.File.Path, config.File.Dir)
	if err != nil {
		return rewriteError(err)
	}
	for _, g := range s.granted {
		g.restore(&config)
	}
	edits := config.edits(directives)
	if len(edits) == 0 {
		return nil
	}
	rewritten := configfile.Rewrite(string(text), edits)
	if err := outfile.Write(config.File.Path, []byte(rewritten), 0o600); err != nil {
		return rewriteError(err)
	}
	s.log.Info("CONFIG REWRITE has changed the configuration file", "file", config.File.Path)
	return nil
}

// rewriteError returns an error of CONFIG REWRITE with Redis's wording. The
// text is a single line, as a reply requires.
func rewriteError(err error) error {
	return refusal("Rewriting config file: " + strings.ReplaceAll(err.Error(), "\n", "; "))
}

// edits returns the changes that a configuration file needs so that it sets
// every parameter to its value in c. directives holds the file's current lines.
func (c *Config) edits(directives []configfile.Directive) (edits []configfile.Edit) {
	if c.ClusterEnabled {
		c.Replica.Host, c.Replica.Port = "", 0 // in a cluster, the topology determines a node's primary
	}
	written := ProgramConfig(host.Actual().CPUs())
	written.Dir = c.File.Dir
	lines := map[string][]configfile.Directive{} // by the parameter's current name
	invalid := map[string]bool{}
	for _, d := range directives {
		if _, passed := PassOver(d.Name, d.Value()); passed {
			continue
		}
		d.Name = cmp.Or(aliases[d.Name], d.Name)
		if d.Name == "dir" && len(d.Words) == 1 && !filepath.IsAbs(d.Words[0]) {
			d.Words = []string{filepath.Join(c.File.Dir, d.Words[0])}
		}
		lines[d.Name] = append(lines[d.Name], d)
		if written.SetDirective(d.Name, d.Words) != nil {
			invalid[d.Name] = true
		}
	}
	add := func(name string, values []string) {
		edit := configfile.Edit{Names: []string{name}, Values: values}
		for old, present := range aliases {
			if present == name {
				edit.Names = append(edit.Names, old)
			}
		}
		if own := lines[name]; len(own) > 0 {
			edit.Last = own[len(own)-1].File != c.File.Path
		}
		edits = append(edits, edit)
	}
	for _, p := range parameters {
		if _, old := aliases[p.name]; !old && (invalid[p.name] || p.get(&written) != p.get(c)) {
			included := slices.ContainsFunc(lines[p.name], func(d configfile.Directive) bool { return d.File != c.File.Path })
			add(p.name, p.lines(c, included))
		}
	}
	for name, value := range c.File.Others {
		if own := lines[name]; len(own) == 0 || own[len(own)-1].Value() != value {
			add(name, []string{configfile.Quote(value)})
		}
	}
	return edits
}

// lines returns the text of the lines that set the parameter in a configuration
// file, without the parameter's name. setElsewhere must be true if
// another file sets the parameter too.
func (p parameter) lines(c *Config, setElsewhere bool) (lines []string) {
	words := []string{p.get(c)}
	size := 1 // number of words in a line
	if severalWords[p.name] {
		words = strings.Fields(words[0])
		size = max(1, len(words))
	}
	switch p.name {
	case "save":
		size = 2
		if setElsewhere || len(words) == 0 { // save lines accumulate, so begin with one that clears the earlier save points
			lines = append(lines, `""`)
		}
	case "client-output-buffer-limit":
		size = 4
	case "replicaof":
		if setElsewhere && len(words) == 0 {
			words = []string{"no", "one"}
			size = 2
		}
	}
	for line := range slices.Chunk(words, size) {
		lines = append(lines, strings.Join(lists.Map(line, configfile.Quote), " "))
	}
	return lines
}

// grant records a parameter whose actual value differs from the requested one:
// a free port instead of 0, or a smaller number of clients. CONFIG REWRITE
// writes the requested value.
type grant struct{ name, asked, given string }

func (g grant) restore(c *Config) {
	if p, ok := findParameter(g.name); ok && p.get(c) == g.given {
		if err := p.set(c, g.asked); err != nil {
			panic(fmt.Sprintf("%s rejects its earlier value %s: %v", g.name, g.asked, err))
		}
	}
}

//lint:ignore ST1005 the text must match Redis's error reply
var errNoConfigFile = errors.New("The server is running without a config file")
