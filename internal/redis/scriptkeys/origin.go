package scriptkeys

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/yuin/gopher-lua/ast"
)

// script holds what Check needs of a script's syntax. Variables of the same name
// count as one, and the order of statements does not count, which can only add
// doubts.
type script struct {
	values  map[string][]ast.Expr // all that is assigned to each variable; a nil element is unknown
	calls   []*ast.FuncCallExpr
	origins map[string]origin // of the variables that were looked up
	doubt   error
}

// origin says where the name of a key comes from. A greater origin is worse.
type origin uint8

const (
	given     origin = iota // an element of KEYS
	extended                // such an element with text after it
	elsewhere               // anything else
)

// anyKey stands for an element of KEYS.
var anyKey = &ast.AttrGetExpr{Object: &ast.IdentExpr{Value: "KEYS"}}

// read collects the assignments and calls of a script.
func read(chunk []ast.Stmt) *script {
	s := &script{values: map[string][]ast.Expr{}, origins: map[string]origin{}}
	followed := map[ast.Expr]bool{} // the uses of redis and redis.call that are understood
	walk(reflect.ValueOf(chunk), func(node any) {
		switch node := node.(type) {
		case *ast.LocalAssignStmt:
			for i, name := range node.Names {
				if len(node.Exprs) > 0 { // otherwise it only declares the variable
					followed[s.assign(name, node.Exprs, i)] = true
				}
			}
		case *ast.AssignStmt:
			for i, to := range node.Lhs {
				if element, is := to.(*ast.AttrGetExpr); is {
					s.assign(nameOf(element.Object), nil, 0)
				} else {
					followed[s.assign(nameOf(to), node.Rhs, i)] = true
				}
			}
		case *ast.GenericForStmt:
			for i, name := range node.Names {
				if i == 1 && (overKeys(node.Exprs[0], "ipairs") || overKeys(node.Exprs[0], "pairs")) {
					s.assign(name, []ast.Expr{anyKey}, 0)
				} else {
					s.assign(name, nil, 0)
				}
			}
		case *ast.NumberForStmt:
			s.assign(node.Name, nil, 0)
		case *ast.FunctionExpr:
			for _, name := range node.ParList.Names {
				s.assign(name, nil, 0)
			}
		case *ast.FuncCallExpr:
			s.calls = append(s.calls, node)
			followed[node.Func] = true
			if element, is := node.Func.(*ast.AttrGetExpr); is && nameOf(element.Object) == "table" &&
				textOf(element.Key) == "insert" && len(node.Args) > 0 {
				s.assign(nameOf(node.Args[0]), nil, 0)
			}
		case *ast.AttrGetExpr:
			followed[node.Object] = textOf(node.Key) != ""
		}
	})
	if len(s.values["KEYS"]) > 0 {
		s.doubt = errors.New("changes KEYS")
	}
	walk(reflect.ValueOf(chunk), func(node any) {
		use, is := node.(ast.Expr)
		switch {
		case !is:
		case slices.Contains([]string{"_G", "loadstring", "load", "getfenv"}, nameOf(use)),
			(isLibrary(use) || s.isSender(use)) && !followed[use]:
			s.doubt = fmt.Errorf("calls the server in a way that cannot be followed, in line %d", use.Line())
		}
	})
	return s
}

// assign notes that a variable gets the i-th of some values. It returns that
// value if it is redis.call itself, whose other names isSender knows.
func (s *script) assign(name string, values []ast.Expr, i int) (sender ast.Expr) {
	var value ast.Expr
	if i < len(values) {
		value = values[i]
	} else if last := len(values) - 1; last >= 0 && overKeys(values[last], "unpack") {
		value = anyKey
	}
	s.values[name] = append(s.values[name], value)
	if isCall(value) {
		return value
	}
	return nil
}

// isSender reports whether an expression is redis.call, or a variable for it.
func (s *script) isSender(e ast.Expr) bool {
	return isCall(e) || nameOf(e) != "" && slices.ContainsFunc(s.values[nameOf(e)], isCall)
}

// originOf returns the worst origin that the value of an expression may have.
func (s *script) originOf(e ast.Expr) origin {
	switch e := e.(type) {
	case *ast.AttrGetExpr:
		if nameOf(e.Object) == "KEYS" {
			return given
		}
	case *ast.FuncCallExpr:
		if overKeys(e, "unpack") {
			return given
		}
	case *ast.StringConcatOpExpr:
		return max(extended, s.originOf(e.Lhs))
	case *ast.IdentExpr:
		if o, known := s.origins[e.Value]; known {
			return o
		}
		s.origins[e.Value] = elsewhere // for a variable that is made of itself, or never assigned
		worst := given
		for _, value := range s.values[e.Value] {
			worst = max(worst, s.originOf(value))
		}
		if len(s.values[e.Value]) > 0 {
			s.origins[e.Value] = worst
		}
		return s.origins[e.Value]
	}
	return elsewhere
}

// isLibrary reports whether an expression is the table of the server's functions.
func isLibrary(e ast.Expr) bool { return nameOf(e) == "redis" || nameOf(e) == "server" }

// isCall reports whether an expression is redis.call or one of its like.
func isCall(e ast.Expr) bool {
	element, is := e.(*ast.AttrGetExpr)
	return is && isLibrary(element.Object) && slices.Contains([]string{"call", "pcall", "acall", "apcall"}, textOf(element.Key))
}

// isCallOf reports whether an expression calls the function with a name.
func isCallOf(e ast.Expr, function string) bool {
	call, is := e.(*ast.FuncCallExpr)
	return is && nameOf(call.Func) == function && len(call.Args) > 0
}

// overKeys reports whether an expression calls a function on KEYS.
func overKeys(e ast.Expr, function string) bool {
	return isCallOf(e, function) && nameOf(e.(*ast.FuncCallExpr).Args[0]) == "KEYS"
}

// nameOf returns the name of a variable, or "" for another expression.
func nameOf(e ast.Expr) string {
	if variable, is := e.(*ast.IdentExpr); is {
		return variable.Value
	}
	return ""
}

// textOf returns the text of a literal string, or "" for another expression.
func textOf(e ast.Expr) string {
	if text, is := e.(*ast.StringExpr); is {
		return text.Value
	}
	return ""
}

// walk calls visit with each node of a syntax tree. Reflection keeps it from
// missing a kind of node.
func walk(v reflect.Value, visit func(node any)) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if v.IsNil() {
			return
		}
		if v.Kind() == reflect.Pointer {
			visit(v.Interface())
		}
		walk(v.Elem(), visit)
	case reflect.Slice:
		for i := range v.Len() {
			walk(v.Index(i), visit)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Field(i).CanInterface() {
				walk(v.Field(i), visit)
			}
		}
	}
}
