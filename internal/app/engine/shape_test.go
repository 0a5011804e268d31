package engine

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// The engine embeds its plan, so the compiler allows both mistakes.
func TestPlanIsNeitherChangedNorReadWhenOutdated(t *testing.T) {
	outdated := []string{"Connections", "Duration", "Drain", "Workload", "Closed", "Streams"}
	names, _ := filepath.Glob("*.go")
	positions, checked := token.NewFileSet(), 0
	for _, name := range names {
		file, err := parser.ParseFile(positions, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		var engineName string // in the present function
		field := func(n ast.Node) string {
			if s, ok := n.(*ast.SelectorExpr); ok && slices.Contains([]string{"e", "s.e", engineName}, types.ExprString(s.X)) {
				checked++
				return s.Sel.Name
			}
			return ""
		}
		for node := range ast.Preorder(file) {
			switch n := node.(type) {
			case *ast.FuncDecl:
				engineName = ""
				if n.Recv != nil && slices.Contains([]string{"*generated", "*replayed", "*peakSearch"}, types.ExprString(n.Recv.List[0].Type)) {
					engineName = n.Recv.List[0].Names[0].Name
				}
			case *ast.AssignStmt:
				for _, left := range n.Lhs {
					if _, ofPlan := reflect.TypeFor[Plan]().FieldByName(field(left)); ofPlan {
						t.Errorf("%s changes the plan: add the value to the shape", positions.Position(n.Pos()))
					}
				}
			case *ast.SelectorExpr:
				if slices.Contains(outdated, field(n)) {
					t.Errorf("%s reads %s of the plan: use the engine's shape or workload", positions.Position(n.Pos()), n.Sel.Name)
				}
			}
		}
	}
	if checked == 0 {
		t.Error("no use of the engine was found")
	}
}
