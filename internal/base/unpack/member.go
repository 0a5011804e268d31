package unpack

import (
	"os"
	"strings"
)

// ArchiveOf returns the file that a name such as backup.tar:data/dump.rdb begins with, or "".
func ArchiveOf(name string) string {
	path := ""
	for piece := range strings.SplitSeq(name, ":") {
		if info, err := os.Stat(path + piece); path+piece != name && err == nil && info.Mode().IsRegular() {
			return path + piece
		}
		path += piece + ":"
	}
	return ""
}

// Exists reports whether an input can be read again: it is a file or a folder, or may be a member of an archive.
func Exists(input string) bool {
	info, err := os.Stat(input)
	return (err == nil && (info.IsDir() || info.Mode().IsRegular())) || ArchiveOf(input) != ""
}
