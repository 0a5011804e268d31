package outfile

import (
	"fmt"
	"os"
)

// CheckNotInput returns an error if the output of a flag would replace one of a command's
// inputs. It compares files and not names, so links and other spellings do not mislead it.
// It ignores inputs that are no files, such as URLs. A terminal or a device may be both.
func CheckNotInput(flag, path string, inputs ...string) error {
	output, err := os.Stat(path)
	if err != nil || !output.Mode().IsRegular() {
		return nil
	}
	for _, name := range inputs {
		if input, err := os.Stat(name); err == nil && os.SameFile(input, output) {
			return fmt.Errorf("%s: writing %s would replace the input %s; choose another name for the output", flag, path, name)
		}
	}
	return nil
}
