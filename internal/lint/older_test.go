package lint

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// olderBuild matches the words for what another release of slotbench has written, also across the lines of a
// comment. Those of Redis and other products are called versions.
var olderBuild = regexp.MustCompile(`(?i)\b(older|earlier|old)[\s/]+(records?|releases?|builds?|loadgen|` +
	`versions? of (loadgen|analyze|slotbench))\b( there)?`)

// mayKnowOlderBuilds lists the folders and files that may use these words, besides the files older*.go.
var mayKnowOlderBuilds = []string{
	"internal/app/keycopy",      // reads the log of copy
	"internal/keys/partfile",    // reads summary files
	"internal/keys/partupgrade", // converts them
	"targets/admin/runkeys.go",  // finds keys that lie on users' servers
	"workloads/family.go",       // names such keys
	"internal/app/run/rundir",   // an older record is the previous one in a folder
}

func TestOnlyConvertersKnowOlderBuilds(t *testing.T) {
	enterModule(t)
	err := filepath.WalkDir(".", func(file string, _ fs.DirEntry, err error) error {
		file = filepath.ToSlash(file)
		isSource := strings.HasSuffix(file, ".go") && !strings.HasSuffix(file, "_test.go")
		isListed := slices.ContainsFunc(mayKnowOlderBuilds, func(tree string) bool { return within(file, tree) })
		if err != nil || !isSource || isListed || strings.HasPrefix(path.Base(file), "older") {
			return err
		}
		source, err := os.ReadFile(file)
		for _, words := range wordsForOlderBuilds(string(source)) {
			t.Errorf("%s says %q: convert the stored file where it is read, in a file older.go", file, words)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// wordsForOlderBuilds leaves out "an older record there", which is the previous one in a folder.
func wordsForOlderBuilds(source string) []string {
	isInFolder := func(words string) bool { return strings.HasSuffix(words, " there") }
	return slices.DeleteFunc(olderBuild.FindAllString(source, -1), isInFolder)
}

func TestWordsForOlderBuilds(t *testing.T) {
	for source, want := range map[string]int{
		"// nil in older records":                1,
		"// the growth. Older\n// releases lack": 1,
		"an earlier release, or old builds":      2,
		"an older version of loadgen":            1,
		"earlier versions of Redis":              0,
		"the keys of an earlier run":             0,
		"an older record there moves":            0,
	} {
		if got := wordsForOlderBuilds(source); len(got) != want {
			t.Errorf("%q: got %q, want %d", source, got, want)
		}
	}
}
