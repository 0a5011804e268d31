package lint

import (
	"go/types"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/testkit"

	"golang.org/x/tools/go/packages"
)

// Every package that can reach a type of go-redis costs the compiler about 3 s, and
// so do its tests and go vet. These tests keep the library in two packages.

const goRedis = "github.com/redis/go-redis/v9"

// goRedisUsers lists the packages that may import go-redis, apart from trials and tests.
var goRedisUsers = []string{"internal/redis/redisclient", "targets/goredis"}

// TestGoRedisStaysHidden checks that no exported name of those packages leads to a
// type of go-redis, even through an unexported field or method.
func TestGoRedisStaysHidden(t *testing.T) {
	testkit.NoRace(t, "it only reads types, and would compile the module once more, with cgo")
	enterModule(t)
	for _, path := range goRedisUsers {
		loaded, err := packages.Load(&packages.Config{Mode: packages.NeedTypes}, module+path)
		if err != nil || len(loaded) != 1 || loaded[0].Types.Scope().Len() == 0 {
			t.Fatalf("load %s: %v, %v", path, loaded, err)
		}
		scope := loaded[0].Types.Scope()
		for _, name := range scope.Names() {
			object := scope.Lookup(name)
			if found := goRedisTypeIn(object.Type(), map[types.Type]bool{}); object.Exported() && found != "" {
				t.Errorf("%s.%s leads to %s: put an interface in between", path, name, found)
			}
		}
	}
}

// goRedisTypeIn returns a type of go-redis that can be reached from t, or "".
func goRedisTypeIn(t types.Type, seen map[types.Type]bool) string {
	if seen[t] {
		return ""
	}
	seen[t] = true
	var parts []types.Type
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		if p := t.Obj().Pkg(); p != nil && strings.HasPrefix(p.Path(), goRedis) {
			return t.String()
		}
		parts = append(slices.Collect(t.TypeArgs().Types()), t.Underlying())
		for method := range t.Methods() {
			parts = append(parts, method.Type())
		}
	case *types.Struct:
		for field := range t.Fields() {
			parts = append(parts, field.Type())
		}
	case *types.Interface:
		for method := range t.Methods() {
			parts = append(parts, method.Type())
		}
	case *types.Tuple:
		for variable := range t.Variables() {
			parts = append(parts, variable.Type())
		}
	case *types.Signature:
		parts = append(parts, t.Params(), t.Results())
	case *types.Map:
		parts = append(parts, t.Key(), t.Elem())
	case interface{ Elem() types.Type }:
		parts = append(parts, t.Elem())
	}
	for _, part := range parts {
		if found := goRedisTypeIn(part, seen); found != "" {
			return found
		}
	}
	return ""
}
