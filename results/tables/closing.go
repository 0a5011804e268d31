package tables

import (
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
)

// Closing returns the last lines of every summary that leaves a folder. page is "" if there is none.
func Closing(folder, page string) []human.Line {
	lines := human.Say("Details: loadgen report "+shell.Path(folder), "Report: "+page)
	if page == "" {
		return lines[:1]
	}
	return lines
}
