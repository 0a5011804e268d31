package tables

import (
	"fmt"
	"strings"
)

// Mark returns the mark of a table's footnote. Raised digits would read as powers of the unit.
func Mark(index int) string {
	if marks := strings.Split("*†‡§¶", ""); index < len(marks) {
		return marks[index]
	}
	return fmt.Sprintf("[%d]", index+1)
}
