package main

import (
	"strings"

	"slotbench/internal/app/run/rundir"
)

// isPageWithoutGist reports whether a file is the page of a report that analyze wrote before 0.16.0.
// Such a report has no gist, so its page and its JSON stand for it.
func isPageWithoutGist(path string) bool {
	stem, isPage := strings.CutSuffix(path, ".html")
	return isPage && rundir.IsFile(stem+".json")
}
