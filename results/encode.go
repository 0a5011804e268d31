package results

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"strings"

	"slotbench/internal/base/notice"
)

// Marshal returns the content of run.json: indented JSON with lists of numbers
// on one line. It first normalises rec in place. A Schema of 0 becomes the
// current one, and a nil list an empty one. A NaN or infinity, such as the result
// of dividing by zero, becomes null or 0 because JSON cannot represent it, and a
// notice reports the replacement. The rest of the record is still written.
func Marshal(rec *Record) ([]byte, error) {
	if rec.Schema == 0 {
		rec.Schema = Schema
	}
	rec.Notices = rec.AllNotices()
	var bad []string
	complete(reflect.ValueOf(rec).Elem(), "", &bad)
	if len(bad) > 0 {
		rec.Notify(notComputable.New("could not be computed: " + strings.Join(bad, ", ")))
	}
	text, err := json.Marshal(rec)
	if err != nil {
		return nil, fmt.Errorf("run record: %w", err)
	}
	return append(indent(text), '\n'), nil
}

// complete walks through a record and replaces values that JSON cannot hold. It
// returns false for a number that has to become null.
func complete(v reflect.Value, path string, bad *[]string) (ok bool) {
	switch v.Kind() {
	case reflect.Float64:
		if f := v.Float(); math.IsNaN(f) || math.IsInf(f, 0) {
			*bad = append(*bad, path)
			v.SetFloat(0)
			return false
		}
	case reflect.Pointer:
		if !v.IsNil() && !complete(v.Elem(), path, bad) {
			v.SetZero()
		}
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[notice.Notice]() { // it has no numbers, and omits an empty list
			break
		}
		for i := range v.NumField() {
			field := v.Type().Field(i)
			if field.IsExported() && v.Field(i).CanSet() {
				complete(v.Field(i), strings.TrimPrefix(path+"."+JSONName(field), "."), bad)
			}
		}
	case reflect.Slice:
		if v.IsNil() {
			v.Set(reflect.MakeSlice(v.Type(), 0, 0))
		}
		for i := range v.Len() {
			if element := v.Index(i); !isComplete(element) {
				complete(element, fmt.Sprintf("%s.%d", path, i), bad)
			}
		}
	case reflect.Map:
		if v.IsNil() {
			v.Set(reflect.MakeMap(v.Type()))
		}
		if free, ok := v.Interface().(map[string]any); ok {
			finite(free)
		}
	}
	return true
}

// isComplete reports whether a value is a number that JSON can hold. A record has tens
// of thousands of them, and their paths would take long to format.
func isComplete(v reflect.Value) bool {
	return v.CanInt() || v.CanUint() || (v.CanFloat() && !math.IsNaN(v.Float()) && !math.IsInf(v.Float(), 0))
}

// finite replaces infinities and NaN in configuration values with strings such
// as "+Inf", since JSON cannot hold them.
// Null would be wrong: it means a missing figure,
// but the user set these numbers.
func finite(value any) any {
	switch value := value.(type) {
	case float64:
		if math.IsNaN(value) || math.IsInf(value, 0) {
			return fmt.Sprint(value)
		}
	case map[string]any:
		for key, inner := range value {
			value[key] = finite(inner)
		}
	case []any:
		for i, inner := range value {
			value[i] = finite(inner)
		}
	}
	return value
}

// JSONName returns a struct field's name in JSON.
func JSONName(field reflect.StructField) string {
	name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
	return cmp.Or(name, field.Name)
}

// indent indents compact JSON by two spaces, but leaves each list of numbers on one line.
// The list of operations by slot alone has 16384 numbers.
func indent(text []byte) []byte {
	out := make([]byte, 0, len(text)+len(text)/2)
	depth := 0
	newLine := func() {
		out = append(out, '\n')
		for range depth {
			out = append(out, "  "...)
		}
	}
	for len(text) > 0 {
		length := unbroken(text)
		c := text[0]
		switch {
		case length > 1:
			out = append(out, text[:length]...)
		case c == '{' || c == '[':
			depth++
			out = append(out, c)
			newLine()
		case c == '}' || c == ']':
			depth--
			newLine()
			out = append(out, c)
		case c == ',':
			out = append(out, c)
			newLine()
		case c == ':':
			out = append(out, ": "...)
		default:
			out = append(out, c)
		}
		text = text[length:]
	}
	return out
}

// unbroken returns the length of the string, the empty object or the list of numbers and nulls with
// which compact JSON begins, or else 1.
func unbroken(text []byte) int {
	switch text[0] {
	case '"':
		end := 1
		for ; text[end] != '"'; end++ {
			if text[end] == '\\' {
				end++
			}
		}
		return end + 1
	case '{':
		if text[1] == '}' {
			return 2
		}
	case '[':
		if end := 1 + bytes.IndexAny(text[1:], `]"[{tf`); text[end] == ']' {
			return end + 1
		}
	}
	return 1
}
