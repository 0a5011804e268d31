package lint

import (
	"bytes"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// TestNoticeCodes checks that each code is a literal in snake case, so that users can search
// for it, and that it has one definition.
func TestNoticeCodes(t *testing.T) {
	wellFormed := regexp.MustCompile(`^"[a-z][a-z0-9]*(_[a-z0-9]+)*"$`)
	defined := map[string]string{`"unclassified"`: "package notice"}
	for _, d := range noticeDefinitions(t) {
		if !wellFormed.MatchString(d.code()) {
			t.Errorf("%s: the code %s is no literal in snake case", d.path, d.code())
		}
		if other, twice := defined[d.code()]; twice {
			t.Errorf("%s: the code %s is defined in %s too", d.path, d.code(), other)
		}
		defined[d.code()] = d.path
	}
}

// noticeDefinition is a call of notice.Define or notice.DefineProminent.
type noticeDefinition struct {
	path string
	call *ast.CallExpr
}

func (d noticeDefinition) code() string { return types.ExprString(d.call.Args[0]) }

func (d noticeDefinition) isWarning() bool {
	return len(d.call.Args) > 1 && types.ExprString(d.call.Args[1]) == "notice.Warning"
}

// noticeDefinitions returns those of the whole module.
func noticeDefinitions(t *testing.T) (all []noticeDefinition) {
	enterModule(t)
	err := filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		if !bytes.Contains(source, []byte("notice.Define")) {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, source, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for node := range ast.Preorder(file) {
			if call, ok := node.(*ast.CallExpr); ok && strings.HasPrefix(types.ExprString(call.Fun), "notice.Define") {
				all = append(all, noticeDefinition{path, call})
			}
		}
		return nil
	})
	if err != nil || len(all) == 0 {
		t.Fatalf("found %d codes, error %v", len(all), err)
	}
	return all
}
