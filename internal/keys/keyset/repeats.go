package keyset

import (
	"fmt"
	"os"
	"slices"
)

// Repeats reports for each input whether it is the same file as an earlier one, as when patterns overlap.
func Repeats(inputs []string) []bool {
	repeats := make([]bool, len(inputs))
	var earlier []os.FileInfo
	for i, name := range inputs {
		if info, err := os.Stat(name); err == nil && info.Mode().IsRegular() {
			repeats[i] = slices.ContainsFunc(earlier, func(other os.FileInfo) bool { return os.SameFile(info, other) })
			earlier = append(earlier, info)
		}
	}
	return repeats
}

// RefuseRepeats returns an error if an input Repeats another.
func RefuseRepeats(inputs []string) error {
	if at := slices.Index(Repeats(inputs), true); at >= 0 {
		return fmt.Errorf("%s is given twice, and would count twice: name it once", inputs[at])
	}
	return nil
}
