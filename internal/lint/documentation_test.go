package lint

import (
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var commentedPath = regexp.MustCompile(`\s(cmd|docs|internal|results|scripts|server|targets|workloads)/[a-z0-9_./-]*[a-z0-9]`)

// TestEveryPackageHasAComment demands one package comment in each package. It is
// the only place that says what the package does.
func TestEveryPackageHasAComment(t *testing.T) {
	enterModule(t)
	for dir := range listPackages(t) {
		files, err := filepath.Glob(filepath.Join(dir, "*.go"))
		if err != nil {
			t.Fatal(err)
		}
		var commented []string
		for _, name := range files {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.PackageClauseOnly|parser.ParseComments)
			if err != nil {
				t.Fatal(err)
			}
			if file.Doc.Text() == "" {
				continue
			}
			commented = append(commented, name)
			for _, path := range commentedPath.FindAllString(file.Doc.Text(), -1) {
				if _, err := os.Stat(strings.TrimSpace(path)); err != nil {
					t.Errorf("%s: the package comment names%s, which does not exist", name, path)
				}
			}
			opening := "Package " + file.Name.Name + " "
			if file.Name.Name == "main" {
				opening = "Command "
			}
			if !strings.HasPrefix(file.Doc.Text(), opening) {
				t.Errorf("%s: the package comment must begin with %q", name, opening)
			}
		}
		if len(commented) != 1 {
			t.Errorf("%s has package comments in %v; want one that says what the package does, and what it never does", dir, commented)
		}
	}
}

// TestDocumentsNameRealPaths checks the files and folders that the pages for
// developers name.
func TestDocumentsNameRealPaths(t *testing.T) {
	enterModule(t)
	path := regexp.MustCompile("`(?:go (?:doc|run) \\./)?((?:cmd|internal|results|scripts|server|targets|workloads)/[a-z0-9_./-]+)`")
	for _, page := range []string{"ARCHITECTURE.md", "CONTRIBUTING.md"} {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		named := path.FindAllStringSubmatch(string(text), -1)
		if len(named) == 0 {
			t.Errorf("%s names no path", page)
		}
		for _, match := range named {
			if _, err := os.Stat(match[1]); err != nil {
				t.Errorf("%s names %s, which does not exist", page, match[1])
			}
		}
	}
}
