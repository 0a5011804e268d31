package recording

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"

	"slotbench/internal/base/outfile"
)

// ScriptName returns the name of the file that holds a script.
func ScriptName(sha1 string) string { return "script-" + sha1 + ".lua" }

// LibraryName returns the name of the file that holds the n-th library, from 1.
func LibraryName(n int) string { return fmt.Sprintf("library%d.lua", n) }

// AddScript adds a script to a saved recording, unless that has it.
func (r *Recording) AddScript(sha1, text string) error {
	name := ScriptName(sha1)
	if slices.Contains(r.Scripts, name) {
		return nil
	}
	if err := outfile.Write(r.Path(name), []byte(text), 0o600); err != nil {
		return err
	}
	r.Scripts = append(r.Scripts, name)
	return r.saveField("scripts", r.Scripts)
}

// AddLibrary adds a library to a saved recording, unless that has it. A server refuses a second
// library of the same name, so the new one comes first.
func (r *Recording) AddLibrary(text string) error {
	for _, name := range r.Libraries {
		if have, err := os.ReadFile(r.Path(name)); err != nil || string(have) == text {
			return err
		}
	}
	n := 1
	for slices.Contains(r.Libraries, LibraryName(n)) {
		n++
	}
	if err := outfile.Write(r.Path(LibraryName(n)), []byte(text), 0o600); err != nil {
		return err
	}
	r.Libraries = slices.Insert(r.Libraries, 0, LibraryName(n))
	return r.saveField("libraries", r.Libraries)
}

// saveField changes one field of the saved manifest. Save would drop the fields of a later
// release, and would take the size of a log that was cut off for its whole size.
func (r *Recording) saveField(name string, value any) error {
	path := r.Path(ManifestName)
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(text, &fields); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if fields[name], err = json.Marshal(value); err != nil {
		return err
	}
	return r.writeManifest(fields)
}
