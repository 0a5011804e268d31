package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// symbol is a name that a package declares. Methods of the same name count as one.
type symbol struct{ pkg, name string }

var (
	// switches tell a test whether it is short, what is installed, and who runs it.
	switches = []symbol{{"testing", "Short"}, {"os/exec", "LookPath"}, {"os", "Getuid"}, {"os", "Geteuid"}}
	// surroundings may tell it the same. Nearly every TestMain uses them for its child processes.
	surroundings = []symbol{{"os", "Getenv"}, {"os", "LookupEnv"}, {"os/exec", "Command"}, {"os/exec", "CommandContext"}}
)

// users holds, for each symbol, the declarations that mention it. It is made from names
// without types, so it has too many entries rather than too few.
type users map[symbol][]symbol

// findSensitive returns a function that reports whether a test may do more without -short, or
// with more programs installed. It follows the calls within tests and test kits.
func findSensitive(tree fs.FS, module string) (func(test) bool, error) {
	u := users{}
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && name != "." && (entry.Name() == "testdata" || entry.Name()[0] == '.'):
			return fs.SkipDir
		case path.Ext(name) != ".go":
			return nil
		}
		source, err := fs.ReadFile(tree, name)
		if err != nil || !isTestCode(name, string(source)) {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.SkipObjectResolution)
		if err == nil {
			u.addFile(path.Join(module, path.Dir(name)), file)
		}
		return err
	})
	switched := u.reach(switches)
	sensitive := u.reach(slices.Concat(switches, surroundings))
	return func(id test) bool {
		return sensitive[symbol(id)] || switched[symbol{id.pkg, "TestMain"}] || switched[symbol{id.pkg, "init"}]
	}, err
}

// isTestCode reports whether a file belongs to a test, a test kit or the harness of the trials.
func isTestCode(name, source string) bool {
	return strings.HasSuffix(name, "_test.go") || strings.Contains(source, `"testing"`) || strings.HasPrefix(name, "scripts/trials.d/trial/")
}

func (u users) addFile(pkg string, file *ast.File) {
	imports := map[string]string{}
	for _, spec := range file.Imports {
		imported := strings.Trim(spec.Path.Value, `"`)
		name := path.Base(imported)
		if spec.Name != nil {
			name = spec.Name.Name
		}
		imports[name] = imported
	}
	ast.Inspect(file, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.FuncDecl:
			u.add(symbol{pkg, node.Name.Name}, node, imports)
		case *ast.ValueSpec:
			for _, name := range node.Names {
				u.add(symbol{pkg, name.Name}, node, imports)
			}
		default:
			return true
		}
		return false
	})
}

// add notes what a declaration mentions.
func (u users) add(user symbol, declaration ast.Node, imports map[string]string) {
	note := func(used symbol) { u[used] = append(u[used], user) }
	for node := range ast.Preorder(declaration) {
		switch node := node.(type) {
		case *ast.Ident:
			if node.Name != "_" && imports[node.Name] == "" {
				note(symbol{user.pkg, node.Name})
			}
		case *ast.SelectorExpr:
			note(symbol{user.pkg, node.Sel.Name})
			if left, ok := node.X.(*ast.Ident); ok && imports[left.Name] != "" {
				note(symbol{imports[left.Name], node.Sel.Name})
				continue
			}
			for _, imported := range imports { // it may be a method of any of them
				note(symbol{imported, node.Sel.Name})
			}
		}
	}
}

// reach returns the symbols that lead to one of the roots.
func (u users) reach(roots []symbol) map[symbol]bool {
	found := map[symbol]bool{}
	for queue := slices.Clone(roots); len(queue) > 0; queue = queue[1:] {
		if next := queue[0]; !found[next] {
			found[next] = true
			queue = append(queue, u[next]...)
		}
	}
	return found
}
