package output

import (
	"cmp"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
)

// Columns lists the exceptions to how a struct becomes a row. By default, each
// scalar field is a column, named by its path in the JSON. Lists and maps are left
// out, since their lengths differ between rows, and so are fields that the JSON lacks or
// that have the tag csv:"-".
type Columns struct {
	Omit  []string       // suffixes of the paths to leave out
	First []reflect.Type // lists of structs whose first element is included
}

// Cell is a field of a flattened struct.
type Cell struct {
	Name, Text string
	Numeric    bool
}

// Cells is a row of CSV.
type Cells []Cell

// Names returns the header.
func (row Cells) Names() []string { return lists.Map(row, func(c Cell) string { return c.Name }) }

// Texts returns the values.
func (row Cells) Texts() []string { return lists.Map(row, func(c Cell) string { return c.Text }) }

// Flatten returns the cells of a struct. If v is nil, they are empty.
func Flatten[T any](c *Columns, v *T) Cells {
	return c.object(reflect.ValueOf(v).Elem(), reflect.TypeFor[T](), "")
}

// object returns the fields of a struct. For a nil pointer, v is the zero Value.
func (c *Columns) object(v reflect.Value, typ reflect.Type, path string) (row Cells) {
	for i := range typ.NumField() {
		field := typ.Field(i)
		if (!field.IsExported() && !field.Anonymous) || field.Tag.Get("json") == "-" || field.Tag.Get("csv") == "-" {
			continue
		}
		inner := reflect.Value{}
		if v.IsValid() {
			inner = v.Field(i)
		}
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		row = append(row, c.field(inner, field.Type, path+cmp.Or(name, field.Name))...)
	}
	return row
}

func (c *Columns) field(v reflect.Value, typ reflect.Type, path string) Cells {
	if slices.ContainsFunc(c.Omit, func(suffix string) bool { return strings.HasSuffix(path, suffix) }) {
		return nil
	}
	if typ.Kind() == reflect.Pointer {
		typ = typ.Elem()
		if v.IsValid() {
			v = v.Elem() // not valid if nil
		}
	}
	switch {
	case typ == reflect.TypeFor[time.Time]():
		return cell(v, path, func() string { return v.Interface().(time.Time).Format(time.RFC3339Nano) })
	case typ.Kind() == reflect.Struct:
		return c.object(v, typ, path+".")
	case slices.Contains(c.First, typ):
		first := reflect.Value{}
		if v.IsValid() && v.Len() > 0 {
			first = v.Index(0)
		}
		return c.object(first, typ.Elem(), path+".0.")
	case typ.Kind() == reflect.Slice || typ.Kind() == reflect.Map:
		return nil
	}
	return cell(v, path, func() string { return scalarText(v) })
}

func cell(v reflect.Value, path string, format func() string) Cells {
	if !v.IsValid() {
		return Cells{{Name: path}}
	}
	text := human.Clean(format()) // on one line, since some programs treat each line as a row
	return Cells{{Name: path, Text: text, Numeric: v.CanInt() || v.CanFloat()}}
}

// scalarText returns a single value as text. Numbers have no thousands separators.
// Integers have all their digits.
func scalarText(v reflect.Value) string {
	if v.Kind() != reflect.Float64 {
		return fmt.Sprint(v.Interface())
	}
	if f := v.Float(); !math.IsNaN(f) && !math.IsInf(f, 0) {
		return Number(f)
	}
	return ""
}

// digits is the number of significant digits of measured numbers. Further
// digits would be random, and hard to read.
const digits = 7

// Number returns a measured number for CSV, without an exponent.
func Number(f float64) string {
	if f == 0 || math.IsNaN(f) || math.IsInf(f, 0) {
		return strconv.FormatFloat(f, 'f', -1, 64)
	}
	decimals := max(0, digits-1-int(math.Floor(math.Log10(math.Abs(f)))))
	text := strconv.FormatFloat(f, 'f', decimals, 64)
	if decimals > 0 {
		text = strings.TrimRight(strings.TrimRight(text, "0"), ".")
	}
	return text
}
