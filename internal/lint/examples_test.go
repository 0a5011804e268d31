package lint

import (
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// exampleFolders lists the packages whose Example tests are the Go API.
var exampleFolders = []string{"workloads", "targets", "results/compare", "results/report", "server/node"}

// TestExamplesWorkInOtherModules checks what the compiler allows here, but not in a user's
// module: an example must import no internal package, and use no unexported name.
func TestExamplesWorkInOtherModules(t *testing.T) {
	enterModule(t)
	for _, folder := range exampleFolders {
		path := filepath.Join(folder, "example_test.go")
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ImportsOnly)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(file.Name.Name, "_test") {
			t.Errorf("%s is part of package %s, so it can use unexported names", path, file.Name.Name)
		}
		for _, spec := range file.Imports {
			imported, _ := strconv.Unquote(spec.Path.Value)
			if slices.Contains(strings.Split(imported, "/"), "internal") {
				t.Errorf("%s imports %s, which no other module can import", path, imported)
			}
		}
	}
}
