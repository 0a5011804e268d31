// Package buildinfo knows the version of slotbench that this program belongs to.
package buildinfo

import (
	"regexp"
	"runtime/debug"
	"strings"
)

// sourceVersion is the version of this source. CONTRIBUTING.md says when to
// raise it. scripts/package reads this line.
const sourceVersion = "0.16.0"

// stamped is the version that scripts/package passes to the linker. It is "" in
// programs that "go build" or "go install" made.
var stamped string

// revisionLength is the number of digits of the commit hash in a version.
const revisionLength = 12

// pseudoVersion matches the version that Go gives to a commit without a tag, such
// as v0.12.1-0.20270102150405-0123456789ab. Its group is the commit.
var pseudoVersion = regexp.MustCompile(`[-.]\d{14}-([0-9a-f]{12})(?:\+|$)`)

// Version returns the version of this program, in one of these forms:
//
//	v1.2.3              the tag of the commit from which it was built
//	1.2.3+0123456789ab  the source's version and a commit that has no tag
//	1.2.3               the source's version, if the commit is unknown, as after "go run"
//
// The first two end in "dirty" if there were uncommitted changes.
func Version() string {
	if stamped != "" {
		return stamped
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return sourceVersion
	}
	return versionIn(info)
}

// versionIn returns the version of a program with the given build information.
func versionIn(info *debug.BuildInfo) string {
	revision := setting(info, "vcs.revision")
	if match := pseudoVersion.FindStringSubmatch(info.Main.Version); match != nil {
		revision = match[1] // after "go install ADDRESS@main", no setting has it
	} else if strings.HasPrefix(info.Main.Version, "v") {
		return info.Main.Version
	}
	if revision == "" {
		return sourceVersion
	}
	version := sourceVersion + "+" + revision[:min(revisionLength, len(revision))]
	if setting(info, "vcs.modified") == "true" {
		version += ".dirty"
	}
	return version
}

// setting returns the value of a build setting, or "" if there is none.
func setting(info *debug.BuildInfo, key string) string {
	for _, s := range info.Settings {
		if s.Key == key {
			return s.Value
		}
	}
	return ""
}
