package script

import (
	"fmt"
	"slices"

	"github.com/yuin/gopher-lua/ast"
)

// maxSyntaxDepth is the maximum number of nested expressions and blocks. There
// must be a limit, because the compiler calls itself for each level.
const maxSyntaxDepth = 1000

// The rewriter uses these names for globals. Scripts cannot use the names,
// since they are not valid in Lua.
const (
	concatName   = "\x00concat"   // function that replaces the operator ..
	readOnlyName = "\x00readonly" // replaces a global on the left side of an assignment
	boundName    = "\x00bound"    // function that replaces the bound of a numeric for loop
	quietSuffix  = "\x00quiet"    // name suffix for the variant of redis.call that discards its result
)

// rewriter changes a parsed script before it is compiled:
//   - The operator .. becomes a function call. gopher-lua's own operator
//     formats numbers differently from Lua, and does not limit the length
//     of strings.
//   - The bounds in "for i = a, b, c" become function calls. gopher-lua accepts
//     only numbers there, but Lua also accepts strings that contain a number,
//     such as ARGV[1].
//   - An assignment to a global becomes an assignment that fails, since scripts
//     must not change globals. gopher-lua would not call the metatable for a
//     global that exists.
//   - redis.call and similar functions become globals with names such as
//     "redis.call". This saves the lookup of "call" in the redis table, which
//     takes time because that table is read-only.
type rewriter struct {
	name   string
	locals []string // names of the visible local variables; those of the innermost scope are last
	depth  int
	err    error
	arg    bool // the script uses "arg", Lua's table of variadic arguments
}

// rewrite changes a parsed script in place. Error messages refer to the script
// by the given name. usesArg reports whether the script uses Lua's "arg" table.
func rewrite(chunk []ast.Stmt, name string) (usesArg bool, err error) {
	w := &rewriter{name: name}
	w.block(chunk)
	return w.arg, w.err
}

// enter begins a level of nesting. It returns false if there are too many
// levels, or after an earlier error.
func (w *rewriter) enter(line int) bool {
	w.depth++
	if w.depth > maxSyntaxDepth && w.err == nil {
		w.err = fmt.Errorf("%s:%d: chunk has too many syntax levels", w.name, line)
	}
	return w.err == nil
}

func (w *rewriter) declare(names ...string) { w.locals = append(w.locals, names...) }

func (w *rewriter) isLocal(name string) bool { return slices.Contains(w.locals, name) }

func (w *rewriter) block(stmts []ast.Stmt, names ...string) {
	outer := len(w.locals)
	w.declare(names...)
	for _, s := range stmts {
		w.stmt(s)
	}
	w.locals = w.locals[:outer]
}

func (w *rewriter) stmt(s ast.Stmt) {
	defer func() { w.depth-- }()
	if !w.enter(s.Line()) {
		return
	}
	switch s := s.(type) {
	case *ast.AssignStmt:
		w.exprs(s.Rhs)
		for i := range s.Lhs {
			s.Lhs[i] = w.target(s.Lhs[i])
		}
	case *ast.LocalAssignStmt:
		w.localAssign(s)
	case *ast.FuncCallStmt:
		s.Expr = w.expr(s.Expr)
		w.quiet(s.Expr)
	case *ast.DoBlockStmt:
		w.block(s.Stmts)
	case *ast.WhileStmt:
		s.Condition = w.expr(s.Condition)
		w.block(s.Stmts)
	case *ast.RepeatStmt:
		outer := len(w.locals)
		for _, inner := range s.Stmts {
			w.stmt(inner)
		}
		s.Condition = w.expr(s.Condition) // the condition can use the block's local variables
		w.locals = w.locals[:outer]
	case *ast.IfStmt:
		s.Condition = w.expr(s.Condition)
		w.block(s.Then)
		w.block(s.Else)
	case *ast.NumberForStmt:
		s.Init, s.Limit, s.Step = w.bound(s.Init), w.bound(s.Limit), w.bound(s.Step)
		w.block(s.Stmts, s.Name)
	case *ast.GenericForStmt:
		w.exprs(s.Exprs)
		w.block(s.Stmts, s.Names...)
	case *ast.FuncDefStmt:
		w.funcDef(s)
	case *ast.ReturnStmt:
		w.exprs(s.Exprs)
	}
}

// localAssign rewrites "local x = …" and "local function f". Both have the same
// form in the syntax tree. If the value is a function, the function can use the
// new variable, as in gopher-lua's compiler.
func (w *rewriter) localAssign(s *ast.LocalAssignStmt) {
	if len(s.Names) == 1 && len(s.Exprs) == 1 {
		if f, ok := s.Exprs[0].(*ast.FunctionExpr); ok {
			w.declare(s.Names[0])
			s.Exprs[0] = w.expr(f)
			return
		}
	}
	w.exprs(s.Exprs)
	w.declare(s.Names...)
}

func (w *rewriter) funcDef(s *ast.FuncDefStmt) {
	if s.Name.Func == nil { // a method, such as function t:m()
		s.Name.Receiver = w.expr(s.Name.Receiver)
		w.function(s.Func, "self")
		return
	}
	w.function(s.Func)
	s.Name.Func = w.target(s.Name.Func)
}

func (w *rewriter) function(f *ast.FunctionExpr, names ...string) {
	w.block(f.Stmts, append(names, f.ParList.Names...)...)
}

// target rewrites the left side of an assignment.
func (w *rewriter) target(e ast.Expr) ast.Expr {
	switch e := e.(type) {
	case *ast.IdentExpr:
		if !w.isLocal(e.Value) {
			e.Value = readOnlyName
		}
	case *ast.AttrGetExpr:
		e.Object, e.Key = w.expr(e.Object), w.expr(e.Key)
	}
	return e
}

func (w *rewriter) exprs(list []ast.Expr) {
	for i := range list {
		list[i] = w.expr(list[i])
	}
}

func (w *rewriter) expr(e ast.Expr) ast.Expr {
	if e == nil {
		return nil
	}
	defer func() { w.depth-- }()
	if !w.enter(e.Line()) {
		return e
	}
	switch e := e.(type) {
	case *ast.IdentExpr:
		w.arg = w.arg || e.Value == "arg"
	case *ast.AttrGetExpr:
		return w.attribute(e)
	case *ast.TableExpr:
		for _, f := range e.Fields {
			f.Key, f.Value = w.expr(f.Key), w.expr(f.Value)
		}
	case *ast.FuncCallExpr:
		e.Func, e.Receiver = w.expr(e.Func), w.expr(e.Receiver)
		w.exprs(e.Args)
	case *ast.LogicalOpExpr:
		e.Lhs, e.Rhs = w.expr(e.Lhs), w.expr(e.Rhs)
	case *ast.RelationalOpExpr:
		e.Lhs, e.Rhs = w.expr(e.Lhs), w.expr(e.Rhs)
	case *ast.ArithmeticOpExpr:
		e.Lhs, e.Rhs = w.expr(e.Lhs), w.expr(e.Rhs)
	case *ast.StringConcatOpExpr:
		return w.concat(e)
	case *ast.UnaryMinusOpExpr:
		e.Expr = w.expr(e.Expr)
	case *ast.UnaryNotOpExpr:
		e.Expr = w.expr(e.Expr)
	case *ast.UnaryLenOpExpr:
		e.Expr = w.expr(e.Expr)
	case *ast.FunctionExpr:
		w.function(e)
	}
	return e
}

// attribute rewrites an expression such as redis.call to a single global,
// unless redis is a local variable.
func (w *rewriter) attribute(e *ast.AttrGetExpr) ast.Expr {
	object, isName := e.Object.(*ast.IdentExpr)
	key, isString := e.Key.(*ast.StringExpr)
	if isName && isString && !w.isLocal(object.Value) && hasGlobalAlias[object.Value+"."+key.Value] {
		return ident(object.Value+"."+key.Value, e)
	}
	e.Object, e.Key = w.expr(e.Object), w.expr(e.Key)
	return e
}

// quiet is called for a statement that is a function call. If the function is
// redis.call, quiet replaces it with a variant that does not convert the reply.
func (w *rewriter) quiet(e ast.Expr) {
	call, ok := e.(*ast.FuncCallExpr)
	if !ok {
		return
	}
	if f, ok := call.Func.(*ast.IdentExpr); ok && f.Value == "redis.call" {
		f.Value += quietSuffix
	}
}

// concat replaces a..b..c with a single function call.
func (w *rewriter) concat(e *ast.StringConcatOpExpr) ast.Expr {
	call := callOf(concatName, e)
	var rest ast.Expr = e
	for {
		link, ok := rest.(*ast.StringConcatOpExpr)
		if !ok || len(call.Args) >= maxConcatArgs {
			break
		}
		call.Args = append(call.Args, single(w.expr(link.Lhs)))
		rest = link.Rhs
	}
	call.Args = append(call.Args, single(w.expr(rest)))
	return call
}

// bound rewrites a bound of a numeric for loop. It adds a function call unless
// the bound is certainly a number.
func (w *rewriter) bound(e ast.Expr) ast.Expr {
	switch e = w.expr(e); e.(type) {
	case nil, *ast.NumberExpr, *ast.ArithmeticOpExpr, *ast.UnaryMinusOpExpr, *ast.UnaryLenOpExpr:
		return e
	}
	return callOf(boundName, e, single(e))
}

// maxConcatArgs is the maximum number of operands in one call, since gopher-lua
// limits the registers of a function.
const maxConcatArgs = 100

// single limits an expression to its first value.
func single(e ast.Expr) ast.Expr {
	switch e := e.(type) {
	case *ast.FuncCallExpr:
		e.AdjustRet = true
	case *ast.Comma3Expr:
		e.AdjustRet = true
	}
	return e
}

func ident(name string, at ast.PositionHolder) *ast.IdentExpr {
	e := &ast.IdentExpr{Value: name}
	e.SetLine(at.Line())
	e.SetLastLine(at.LastLine())
	return e
}

// callOf returns a call of a global function. The call takes its line numbers
// from the expression that it replaces.
func callOf(name string, at ast.PositionHolder, args ...ast.Expr) *ast.FuncCallExpr {
	call := &ast.FuncCallExpr{Func: ident(name, at), Args: args, AdjustRet: true}
	call.SetLine(at.Line())
	call.SetLastLine(at.LastLine())
	return call
}
