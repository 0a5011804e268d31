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
// for it, and that it has one definition. It also finds notices without a code.
func TestNoticeCodes(t *testing.T) {
	enterModule(t)
	wellFormed := regexp.MustCompile(`^"[a-z][a-z0-9]*(_[a-z0-9]+)*"$`)
	uncoded := regexp.MustCompile(`\b(rec|record)\.(Warnf|Notef)\(|\bresults\.Checks\b`)
	defined := map[string]string{`"unclassified"`: "package notice"}
	err := filepath.WalkDir(".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		if within(filepath.ToSlash(path), "internal/app") && uncoded.Match(source) {
			t.Errorf("%s adds a notice without a code: use notice.Define and Record.Notify", path)
		}
		if !bytes.Contains(source, []byte("notice.Define(")) {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, source, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for node := range ast.Preorder(file) {
			call, ok := node.(*ast.CallExpr)
			if !ok || types.ExprString(call.Fun) != "notice.Define" {
				continue
			}
			code := types.ExprString(call.Args[0])
			if !wellFormed.MatchString(code) {
				t.Errorf("%s: the code %s is no literal in snake case", path, code)
			}
			if other, twice := defined[code]; twice {
				t.Errorf("%s: the code %s is defined in %s too", path, code, other)
			}
			defined[code] = path
		}
		return nil
	})
	if err != nil || defined[`"requests_failed"`] == "" {
		t.Fatalf("found %d codes, error %v", len(defined), err)
	}
}
