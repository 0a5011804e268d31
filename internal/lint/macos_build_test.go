package lint

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"

	"slotbench/internal/testkit"
)

// TestCompilesForMacOS type-checks every package and its tests as they would be built for
// macOS. A build would find the same errors but take ten times as long.
func TestCompilesForMacOS(t *testing.T) {
	testkit.Long(t)
	enterModule(t)
	here, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	all, err := packages.Load(&packages.Config{
		Mode: packages.NeedName | packages.NeedFiles | packages.NeedCompiledGoFiles | packages.NeedImports | packages.NeedDeps |
			packages.NeedTypes | packages.NeedTypesSizes | packages.NeedSyntax,
		Tests: true,
		Env:   append(os.Environ(), "GOOS=darwin", "GOARCH=arm64", "CGO_ENABLED=0"),
		// Only the declarations of other modules are needed.
		ParseFile: func(files *token.FileSet, path string, source []byte) (*ast.File, error) {
			file, err := parser.ParseFile(files, path, source, parser.SkipObjectResolution)
			if err == nil && !strings.HasPrefix(path, here+string(filepath.Separator)) {
				dropBodies(file)
			}
			return file, err
		},
	}, "./...")
	if err != nil {
		t.Fatal(err)
	}
	if len(all) < 50 {
		t.Errorf("found %d packages, want at least 50", len(all))
	}
	for _, p := range all {
		if strings.HasSuffix(p.ID, ".test") {
			continue // the main package that go test generates has lost its function bodies
		}
		for _, err := range p.Errors {
			t.Errorf("%v", err)
		}
	}
}

// dropBodies removes all function bodies from file, so that they are not
// type-checked.
func dropBodies(file *ast.File) {
	for _, declaration := range file.Decls {
		if function, ok := declaration.(*ast.FuncDecl); ok {
			function.Body = nil
		}
	}
}
