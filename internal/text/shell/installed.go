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

// Program returns the name by which the user calls analyze or server. It has PackagePrefix
// if this program comes from a system package.
func Program(name string) string {
	if strings.HasPrefix(filepath.Base(os.Args[0]), PackagePrefix) {
		return PackagePrefix + name
	}
	return name
}

// commandWord matches those programs where a shell expects a command.
var commandWord = regexp.MustCompile(`(?m)(^ *|(?:\||&&|; do) +)(analyze|server) `)

// AsInstalled applies Program to the commands of a script. It is not for prose.
func AsInstalled(script string) string {
	return commandWord.ReplaceAllString(script, "${1}"+Program("${2} "))
}
