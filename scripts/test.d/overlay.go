package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
)

// overlay holds files that the go command sees in place of those on the disk, by
// path. A nil content hides the file.
type overlay map[string][]byte

// write stores the overlay in a folder. Its overlay.json is the value for go's -overlay.
func (o overlay) write(folder string) error {
	replace := map[string]string{}
	for path, content := range o {
		replace[path] = ""
		if content == nil {
			continue
		}
		replace[path] = filepath.Join(folder, fmt.Sprintf("%d-%s", len(replace), filepath.Base(path)))
		if err := os.WriteFile(replace[path], content, 0o644); err != nil {
			return err
		}
	}
	text, err := json.Marshal(struct{ Replace map[string]string }{replace})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(folder, "overlay.json"), text, 0o644)
}
