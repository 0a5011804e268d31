package inventory

import (
	"fmt"
	"os"
	"slices"
)

// Repeats reports whether an input is the same file as an earlier one, as when patterns overlap.
func Repeats(name string, earlier []string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular() && slices.ContainsFunc(earlier, func(other string) bool {
		before, err := os.Stat(other)
		return err == nil && os.SameFile(info, before)
	})
}

// RefuseRepeats returns an error if an input Repeats another.
func RefuseRepeats(inputs []string) error {
	for i, name := range inputs {
		if Repeats(name, inputs[:i]) {
			return fmt.Errorf("%s is given twice, and would count twice: name it once", name)
		}
	}
	return nil
}
