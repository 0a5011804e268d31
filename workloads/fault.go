package workloads

import (
	"fmt"
	"strings"
)

// Fault is a single validation error in a workload.
type Fault struct {
	Field        string // such as "families[1].key"; "" for the file as a whole
	Line, Column int    // 1-based; 0 if there is no file
	Problem      string // what is wrong, and how to correct it
}

// Faults holds all validation errors in a workload.
type Faults struct {
	File string // name of the file or, if there is none, of the workload
	List []Fault

	example string // a valid file, or ""
}

const exampleHeading = "A valid file, for comparison:"

// Error returns a line for each fault: file:line:column: field: problem. The faults of a
// file are followed by a valid example.
func (f *Faults) Error() string {
	lines := make([]string, len(f.List))
	for i, fault := range f.List {
		where := f.File
		if fault.Line > 0 {
			where += fmt.Sprintf(":%d:%d", fault.Line, fault.Column)
		}
		if fault.Field != "" {
			where += ": " + fault.Field
		}
		lines[i] = where + ": " + fault.Problem
	}
	if f.example != "" {
		lines = append(lines, strings.ReplaceAll(exampleHeading+"\n"+f.example, "\n", "\n  "))
	}
	return strings.Join(lines, "\n")
}

func (f *Faults) add(field, format string, args ...any) {
	f.List = append(f.List, Fault{Field: field, Problem: fmt.Sprintf(format, args...)})
}

// addIf adds a fault if wrong is true.
func (f *Faults) addIf(wrong bool, field, format string, args ...any) {
	if wrong {
		f.add(field, format, args...)
	}
}

// addError adds a fault if err is not nil.
func (f *Faults) addError(field string, err error) { f.addIf(err != nil, field, "%v", err) }

// overLimit reports whether a list has more than limit elements, and adds a
// fault if so.
func (f *Faults) overLimit(field string, elements, limit int) bool {
	f.addIf(elements > limit, field, "are %d, the limit is %d", elements, limit)
	return elements > limit
}

// orNil returns f as an error, or nil if it has no faults.
func (f *Faults) orNil() error {
	if len(f.List) == 0 {
		return nil
	}
	return f
}
