package record

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"slotbench/internal/load/recording"
	"slotbench/internal/redis/scriptsource"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
)

// Source is a file of Lua that the user has given.
type Source struct{ Path, Text string }

// ReadSources reads files of Lua.
func ReadSources(paths []string) (sources []Source, err error) {
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		sources = append(sources, Source{Path: path, Text: string(text)})
	}
	return sources, nil
}

// Sources says which of the scripts that its logs call a recording can run.
type Sources struct {
	Kept     []string // the paths of the given files that the recording holds
	Uncalled []string // and of the others
	Lacking  []Lack   // the most called first

	dir string
}

// Lack is a script whose source a recording lacks.
type Lack struct {
	ID    string  // its SHA1; "functions" for all of these
	Share float64 // of the requests
}

// AddSources adds those of the sources to a saved recording that its logs call, and finds out
// which it still lacks.
func AddSources(r *recording.Recording, given []Source) (*Sources, error) {
	found, err := countCalls(r.Logs())
	if err != nil {
		return nil, err
	}
	s := &Sources{dir: r.Dir}
	for _, source := range given {
		kept, err := addIfCalled(r, source.Text, found)
		switch {
		case err != nil:
			return nil, fmt.Errorf("add %s to the recording: %w", source.Path, err)
		case kept:
			s.Kept = append(s.Kept, source.Path)
		default:
			s.Uncalled = append(s.Uncalled, source.Path)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(found.callers)) {
		if !found.logged[id] && !hasSource(r, id) {
			s.Lacking = append(s.Lacking, Lack{ID: id, Share: float64(found.callers[id]) / float64(found.requests)})
		}
	}
	slices.SortStableFunc(s.Lacking, func(a, b Lack) int { return cmp.Compare(b.Share, a.Share) })
	return s, nil
}

func addIfCalled(r *recording.Recording, file string, found *calls) (called bool, err error) {
	if scriptsource.IsLibrary(file) {
		if found.callers[anyFunction] == 0 {
			return false, nil
		}
		return true, r.AddLibrary(file)
	}
	for sha1, text := range scriptsource.Scripts(file) {
		if found.callers[sha1] > 0 {
			called = true
			err = cmp.Or(err, r.AddScript(sha1, text))
		}
	}
	return called, err
}

// hasSource reports whether the files of a recording, apart from its logs, hold a source.
func hasSource(r *recording.Recording, id string) bool {
	if id != anyFunction {
		return slices.Contains(r.Scripts, recording.ScriptName(id))
	}
	hasSnapshot := slices.ContainsFunc(r.Nodes, func(n recording.Node) bool { return n.Dump != "" && !n.Touched })
	return hasSnapshot || len(r.Libraries) > 0 // a snapshot holds the server's libraries
}

// maxListed is the number of lacking scripts that a message names.
const maxListed = 10

// Messages returns what became of the given files, and a warning of the sources that are lacking.
func (s *Sources) Messages() (messages []string) {
	if len(s.Kept) > 0 {
		messages = append(messages, fmt.Sprintf("%s holds %s, so a replay needs no --script for that", s.dir, human.Enumerate(s.Kept, "and")))
	}
	if len(s.Uncalled) > 0 {
		text := "note: left out, because no request calls it: " + strings.Join(s.Uncalled, ", ")
		if len(s.Lacking) > 0 {
			text += ". A file must have exactly the text that the application loads, apart from the end of its last line."
		}
		messages = append(messages, text)
	}
	if len(s.Lacking) > 0 {
		messages = append(messages, s.warning())
	}
	return messages
}

func (s *Sources) warning() string {
	lines := []string{"warning: the recording lacks the source of these scripts. A replay sends the commands that they called instead, without the cost of Lua."}
	for _, lack := range s.Lacking[:min(len(s.Lacking), maxListed)] {
		lines = append(lines, fmt.Sprintf("- %s: %s of the requests", lack.ID, human.Percent(lack.Share)))
	}
	if more := len(s.Lacking) - maxListed; more > 0 {
		lines = append(lines, fmt.Sprintf("- and %s more", human.Count(more)))
	}
	return strings.Join(append(lines,
		"Add each one's file to the recording; you need not record again:",
		fmt.Sprintf("  %s record %s --script FILE", shell.Program("analyze"), shell.Path(s.dir)),
	), "\n")
}
