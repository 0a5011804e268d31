// Package popularity lists the key distributions, which say how often each key is requested.
// It knows their names, their parameters and their words in reports, so that validation, help
// and reports agree. It draws no keys: package workloads does, and its comment has the steps
// for adding a distribution.
package popularity

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"slotbench/internal/base/lists"
)

// Kind describes one kind of key distribution.
type Kind struct {
	Name       string
	Parameters []Parameter
	// Words follows the name in reports. It has one %s for each parameter, in their order.
	Words string
	// Example is the kind as --popularity takes it, with other values than the defaults.
	// It is "" for a kind without parameters.
	Example string
	// LacksDefaults means that the name alone is not valid: parameters must be given.
	LacksDefaults bool
	// TakesOrder means that the field in_order applies, which makes the first keys the most popular.
	TakesOrder bool
	// OnlyKeys means that subscribers cannot choose their channels by this kind.
	OnlyKeys bool
}

// Parameter describes a field of a workload's popularity, as one kind uses it.
type Parameter struct {
	Name    string // in files, flags and records
	Default float64
	IsShare bool // reports show it as a percentage

	// Accepts reports whether a given value is valid, and Want says in an error which are.
	// Both are empty if package workloads validates the parameter.
	Accepts func(value float64) bool
	Want    string
}

// The fields that are not parameters of a kind.
const (
	KindField  = "kind"
	OrderField = "in_order"
)

// WithHotKeys follows the words for the distribution of a family that also has a table of hot keys.
const WithHotKeys = " with hot keys"

// Named returns the kind with a name, or nil if there is none. The empty name means Uniform.
func Named(name string) *Kind {
	name = cmp.Or(name, Uniform)
	return lists.Find(Kinds, func(k *Kind) bool { return k.Name == name })
}

// Names returns the names of some kinds.
func Names(kinds []Kind) []string {
	return lists.Map(kinds, func(k Kind) string { return k.Name })
}

// Takes reports whether a field has a meaning for the kind.
func (k Kind) Takes(field string) bool {
	switch field {
	case KindField:
		return true
	case OrderField:
		return k.TakesOrder
	}
	return slices.ContainsFunc(k.Parameters, func(p Parameter) bool { return p.Name == field })
}

// Fields holds the fields that a workload's popularity sets, by name. That is also its form
// in a run record. Numbers are of type float64.
type Fields map[string]any

// Number returns the value of a parameter, or its default. It panics unless the kind has that parameter.
func (f Fields) Number(name string) float64 {
	for _, p := range Named(f.kindName()).Parameters {
		if p.Name == name {
			return f.value(p).(float64)
		}
	}
	panic(fmt.Sprintf("popularity: kind %s has no parameter %s", f.kindName(), name))
}

// String returns the kind with all its parameters in words, such as "zipf 0.99". For a
// kind that is not in Kinds, such as one of a later release, it returns only the name.
func (f Fields) String() string {
	kind := Named(f.kindName())
	if kind == nil {
		return f.kindName()
	}
	text := kind.Name
	if kind.Words != "" {
		values := lists.Map(kind.Parameters, func(p Parameter) any { return p.format(f.value(p)) })
		text += " " + fmt.Sprintf(kind.Words, values...)
	}
	if f[OrderField] == true {
		text += " in order"
	}
	return text
}

func (f Fields) kindName() string {
	name, _ := f[KindField].(string)
	return name
}

func (f Fields) value(p Parameter) any {
	if value, isSet := f[p.Name]; isSet {
		return value
	}
	return p.Default
}

// format returns a value of the parameter as reports show it.
func (p Parameter) format(value any) string {
	if share, isNumber := value.(float64); isNumber && p.IsShare {
		return percent(share)
	}
	return fmt.Sprint(value)
}

// percent returns a share as a percentage with up to six significant digits. human.Percent
// has too few: it shows 0.001 % and 0.004 % of the keys alike.
func percent(share float64) string {
	rounded, _ := strconv.ParseFloat(fmt.Sprintf("%.6g", 100*share), 64) // which reads all that %g writes
	return strconv.FormatFloat(rounded, 'f', -1, 64) + " %"
}
