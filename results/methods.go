package results

// Method names a way in which loadgen measures something.
type Method string

// The methods.
const (
	MethodMover     Method = "mover"               // the rules by which slots move key by key; see Migration.Mover
	MethodMoveStart Method = "migration_start"     // from when requests count as in a migration
	MethodMoveEnd   Method = "migration_end"       // when the event of a migration ends
	MethodDuring    Method = "migration_latency"   // which response times count as in a migration
	MethodRedirects Method = "migration_redirects" // which redirected requests count as outside it
	MethodBytes     Method = "migration_bytes"     // the bytes that a migration has moved
	MethodSkew      Method = "skew"                // the slot skew of operations
	MethodKeySkew   Method = "skew_keys"           // the slot skew of keys
)

// Methods holds the number of each method by which a run was measured. Figures compare only if the
// methods behind them have the same numbers. A method without a number compares with any.
type Methods map[Method]int

// CurrentMethods returns the methods of this program.
func CurrentMethods() Methods {
	return Methods{
		MethodMover:     6,
		MethodMoveStart: 2,
		MethodMoveEnd:   2,
		MethodDuring:    2,
		MethodRedirects: 2,
		MethodBytes:     2,
		MethodSkew:      5,
		MethodKeySkew:   5,
	}
}

// Differ reports whether two runs have different numbers for a method.
func (m Methods) Differ(other Methods, method Method) bool {
	own, has := m[method]
	others, otherHas := other[method]
	return has && otherHas && own != others
}

// Outdated reports whether a method has changed since the run.
func (m Methods) Outdated(method Method) bool {
	number, has := m[method]
	return has && number < CurrentMethods()[method]
}
