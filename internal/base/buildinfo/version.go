// Package buildinfo knows the version of slotbench that this program belongs to.
package buildinfo

import (
	"cmp"
	"runtime/debug"
	"strings"
)

// stamped is the version that scripts/package passes to the linker. It is "" in
// programs that "go build" or "go install" made.
var stamped string

// revisionLength is the number of digits of the commit hash in a version.
const revisionLength = 12

// Version returns the version of this program: the version of its release or
// module, or the commit from which it was built. It is "(devel)" if the program
// contains neither.
func Version() string {
	if stamped != "" {
		return stamped
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "(devel)"
	}
	return versionIn(info)
}

// versionIn returns the version in a program's build information. It ends in
// "+dirty" if there were uncommitted changes.
func versionIn(info *debug.BuildInfo) string {
	version, dirty := info.Main.Version, ""
	for _, setting := range info.Settings {
		switch {
		case setting.Key == "vcs.revision" && (version == "" || version == "(devel)"):
			version = setting.Value[:min(revisionLength, len(setting.Value))]
		case setting.Key == "vcs.modified" && setting.Value == "true":
			dirty = "+dirty"
		}
	}
	version = cmp.Or(version, "(devel)")
	if strings.HasSuffix(version, "+dirty") {
		return version
	}
	return version + dirty
}
