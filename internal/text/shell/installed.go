package shell

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

// PackagePrefix precedes the names of analyze and server in system packages. Without
// it, the names would be too generic for a directory that all packages share.
const PackagePrefix = "slotbench-"

// programCall matches the name of a program where a text tells how to call it.
var programCall = regexp.MustCompile(`(?m)(^|[ "'(])(analyze (?:keys|merge|top|dump|diff|plan|balance|size|cache|templates|` +
	`latency|record|anonymize|fit|schemes|claims|help|--)|server (?:help\b|--[a-z-]*(?: [0-9]|help))|server (?:\[FILE|redis\.conf| +#))`)

// AsInstalled returns a text whose hints name the programs as they are installed:
// "slotbench-analyze keys" for "analyze keys", if this program comes from a system package.
func AsInstalled(text string) string {
	if !strings.HasPrefix(filepath.Base(os.Args[0]), PackagePrefix) {
		return text
	}
	return programCall.ReplaceAllString(text, "${1}"+PackagePrefix+"${2}")
}
