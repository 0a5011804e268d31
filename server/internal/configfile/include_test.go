package configfile

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// write creates files in a new directory. The arguments alternate between file
// names and contents.
func write(t *testing.T, files ...string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	for i := 0; i < len(files); i += 2 {
		if err := os.WriteFile(filepath.Join(dir, files[i]), []byte(files[i+1]), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestLoadFollowsIncludes(t *testing.T) {
	dir := write(t, "main", "# comment\nPort 1\ninclude parts-*\ninclude none-*\nhz 3\n",
		"parts-1", "port 2\r\n", "parts-2", "\n  save 1 2\ninclude \"last one\"", "last one", "port 4")
	directives, err := Load(filepath.Join(dir, "main"), dir)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, d := range directives {
		got = append(got, strings.TrimPrefix(d.Place(), dir+"/")+" "+d.Name+" "+d.Value())
	}
	want := "main:2 port 1, parts-1:1 port 2, parts-2:2 save 1 2, last one:1 port 4, main:5 hz 3"
	if strings.Join(got, ", ") != want {
		t.Errorf("the directives are %q, want %q", got, want)
	}
}

func TestLoadReportsEveryError(t *testing.T) {
	dir := write(t, "main", "hz \"1\ninclude missing\ninclude a b\ninclude main\ninclude d1\n")
	for depth := 1; depth <= maxDepth; depth++ {
		text := fmt.Sprintf("include d%d\n", depth+1)
		if err := os.WriteFile(filepath.Join(dir, fmt.Sprintf("d%d", depth)), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	_, err := Load(filepath.Join(dir, "main"), dir)
	for _, want := range []string{"main:1: a quotation mark", "main:2: include missing: ", "main:3: include a b: want the name of one file",
		"main:4: include main: the file includes itself", "d15:1: include d16: includes are nested more than 16 files deep"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q in the error, got %v", want, err)
		}
	}
}

// TestLoadLimitsIncludedFiles loads a file that includes the next one twice,
// which does the same, and so on. Load must stop at the limit.
func TestLoadLimitsIncludedFiles(t *testing.T) {
	var files []string
	for i := range maxDepth - 1 {
		files = append(files, fmt.Sprint(i), strings.Repeat(fmt.Sprintf("include %d\n", i+1), 2))
	}
	dir := write(t, append(files, fmt.Sprint(maxDepth-1), "")...)
	_, err := Load(filepath.Join(dir, "0"), dir)
	if err == nil || strings.Count(err.Error(), "more than 1000 files") != 1 {
		t.Errorf("loading 32,768 files: got error %v, want the file limit reported once", err)
	}
}
