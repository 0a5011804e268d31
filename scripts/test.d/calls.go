package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io"
	"os"
	"path/filepath"
	"strings"
)

// printCallers prints a line "./FOLDER NAME" for each test in the files that
// calls the function mark of package testkit.
func printCallers(out io.Writer, mark string, paths []string) error {
	for _, path := range paths {
		source, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		names, err := callers(mark, path, source)
		if err != nil {
			return err
		}
		for _, name := range names {
			fmt.Fprintf(out, "./%s %s\n", filepath.Dir(path), name)
		}
	}
	return nil
}

// callers returns the names of the tests in a file that call testkit's mark. A
// call outside a test is an error, since it would have no effect.
func callers(mark, path string, source []byte) ([]string, error) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, path, source, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, declaration := range file.Decls {
		if !mentions(declaration, mark) {
			continue
		}
		function, ok := declaration.(*ast.FuncDecl)
		if !ok || function.Recv != nil || !strings.HasPrefix(function.Name.Name, "Test") {
			return nil, fmt.Errorf("%s: testkit.%s has no effect here: call it in the Test function", positions.Position(declaration.Pos()), mark)
		}
		names = append(names, function.Name.Name)
	}
	return names, nil
}

func mentions(root ast.Node, mark string) bool {
	for node := range ast.Preorder(root) {
		if selector, ok := node.(*ast.SelectorExpr); ok && selector.Sel.Name == mark {
			if name, ok := selector.X.(*ast.Ident); ok && name.Name == "testkit" {
				return true
			}
		}
	}
	return false
}
