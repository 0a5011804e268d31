package lint

import (
	"go/types"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"

	"slotbench/internal/testkit"
)

// publicPackages lists the packages that other modules may import.
var publicPackages = []string{"workloads", "targets", "results", "results/compare", "results/report", "server", "server/node"}

// opaqueTypes lists the internal types that another module only passes on. They need an
// alias, but the types of their fields and methods do not.
var opaqueTypes = []string{
	"internal/redis/nodeidentity.Roster", "internal/redis/nodeidentity.Expected",
	"internal/text/human.Document", "internal/text/human.Section",
}

// TestPublicAPINamesItsTypes checks that another module can name every type that it
// meets in a public package: in a signature, a field, a constant or a variable, also
// of a type that is only an alias. An internal type needs an alias in one of them.
func TestPublicAPINamesItsTypes(t *testing.T) {
	testkit.NoRace(t, "it only reads types, and would compile the module once more, with cgo")
	enterModule(t)
	var paths []string
	for _, path := range publicPackages {
		paths = append(paths, module+path)
	}
	loaded, err := packages.Load(&packages.Config{Mode: packages.NeedName | packages.NeedTypes}, paths...)
	if err != nil || len(loaded) != len(paths) || packages.PrintErrors(loaded) > 0 {
		t.Fatalf("load %v: %v, %v", paths, loaded, err)
	}
	var public []*types.Package
	for _, p := range loaded {
		public = append(public, p.Types)
	}
	leaks := findLeaks(public)
	for _, name := range slices.Sorted(maps.Keys(leaks)) {
		t.Errorf("%s leads to %s, which no other module can name: add an alias", leaks[name], name)
	}
}

// TestOtherModule builds and runs the program in testdata/othermodule as a module of its
// own, which the compiler does not let import internal packages. It needs no network.
func TestOtherModule(t *testing.T) {
	testkit.Long(t)
	enterModule(t)
	root, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for _, file := range []string{"go.mod", "go.sum", "internal/lint/testdata/othermodule/main.go"} {
		text, err := os.ReadFile(file)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, filepath.Base(file)), text, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	goCommand := func(args ...string) string {
		t.Helper()
		command := exec.CommandContext(t.Context(), "go", args...)
		command.Dir = dir
		// A workspace would need the go.mod of every dependency, even of those that no build here downloads.
		command.Env = append(os.Environ(), "GOPROXY=off", "GOWORK=off")
		output, err := command.CombinedOutput()
		if err != nil {
			t.Fatalf("go %v: %v\n%s", args, err, output)
		}
		return string(output)
	}
	ours := strings.TrimSuffix(module, "/")
	goCommand("mod", "edit", "-module=example.com/other", "-require="+ours+"@v0.0.0", "-replace="+ours+"="+root)

	// The program's target answers each request in exactly 1 ms, for 1000 requests.
	got := strings.ReplaceAll(goCommand("run", "."), "\u00a0", " ")
	for _, want := range []string{"served 1000 requests on 2 nodes", "toy 1.0", "1,000 ops/s", "1.00 ms"} {
		if !strings.Contains(got, want) {
			t.Errorf("the output lacks %q:\n%s", want, got)
		}
	}
}

// findLeaks returns the internal types without an alias that the exported names of some
// packages lead to, each with one way that leads to it.
func findLeaks(public []*types.Package) map[string]string {
	w := apiWalk{aliased: map[*types.TypeName]bool{}, seen: map[string]bool{}, leaks: map[string]string{}}
	var exported []types.Object
	for _, p := range public {
		for _, name := range p.Scope().Names() {
			if object := p.Scope().Lookup(name); object.Exported() {
				exported = append(exported, object)
			}
		}
	}
	for _, object := range exported {
		_, isType := object.(*types.TypeName)
		if named, isNamed := types.Unalias(object.Type()).(*types.Named); isType && isNamed {
			w.aliased[named.Origin().Obj()] = true
		}
	}
	for _, object := range exported {
		w.visit(object.Type(), object.Pkg().Name()+"."+object.Name())
	}
	return w.leaks
}

// apiWalk follows the exported fields and methods of types.
type apiWalk struct {
	aliased map[*types.TypeName]bool // types that a public package names
	seen    map[string]bool
	leaks   map[string]string
}

func (w *apiWalk) visit(t types.Type, way string) {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		w.visitNamed(t, way)
	case *types.Struct:
		for field := range t.Fields() {
			if field.Exported() {
				w.visit(field.Type(), way+"."+field.Name())
			}
		}
	case *types.Interface:
		w.visitMethods(t, way)
	case *types.Signature:
		for _, v := range slices.AppendSeq(slices.Collect(t.Params().Variables()), t.Results().Variables()) {
			w.visit(v.Type(), way)
		}
	case *types.Map:
		w.visit(t.Key(), way)
		w.visit(t.Elem(), way)
	case interface{ Elem() types.Type }:
		w.visit(t.Elem(), way)
	}
}

func (w *apiWalk) visitNamed(t *types.Named, way string) {
	if w.seen[t.String()] {
		return
	}
	w.seen[t.String()] = true
	for argument := range t.TypeArgs().Types() {
		w.visit(argument, way)
	}
	owner := t.Obj().Pkg()
	if owner == nil {
		return
	}
	path, ours := strings.CutPrefix(owner.Path(), module)
	internal := ours && within(path, "internal")
	if internal && !w.aliased[t.Origin().Obj()] {
		w.leaks[t.String()] = way
	}
	promised := internal || (ours && slices.Contains(publicPackages, path))
	if !promised || slices.Contains(opaqueTypes, path+"."+t.Obj().Name()) {
		return
	}
	w.visit(t.Underlying(), way)
	w.visitMethods(types.NewPointer(t), way)
}

func (w *apiWalk) visitMethods(t types.Type, way string) {
	for method := range types.NewMethodSet(t).Methods() {
		if method.Obj().Exported() {
			w.visit(method.Type(), way+"."+method.Obj().Name())
		}
	}
}
