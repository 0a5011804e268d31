package report

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/text/human"
	"slotbench/results"
)

// factsSection returns the environment, the target and the configuration, so that
// a page can be understood without other files.
func factsSection(rec *results.Record, path string) human.Section {
	s := human.Section{Title: "Configuration and environment"}
	if path != "" {
		s.Notes = []human.Line{human.Remark("Record: " + path)}
	}
	add := func(title string, rows [][]string) {
		t := human.Facts()
		t.Rows = rows
		s.Details = append(s.Details, human.Section{Title: title, Table: t})
	}
	add("Labels", sortedFacts(rec.Labels))
	add("Configuration", fields(reflect.ValueOf(rec.Config)))
	add("System", fields(reflect.ValueOf(rec.Target)))
	add("Machine of the load generator", fields(reflect.ValueOf(rec.Environment)))
	add("Timing", timingFacts(rec))
	if text, err := json.MarshalIndent(rec.Config.Workload, "", "  "); err == nil && len(rec.Config.Workload) > 0 {
		s.Details = append(s.Details, human.Section{Title: "Workload", Drawing: strings.Split(string(text), "\n")})
	}
	return s
}

func timingFacts(rec *results.Record) [][]string {
	when := [][]string{{"started", rec.Started.Format("2006-01-02 15:04:05 -07:00")}, {"took in all", human.Seconds(rec.Seconds)}}
	for _, p := range []struct {
		name  string
		phase *results.Phase
	}{{"preload", rec.Preload}, {"search for the peak", rec.Probe}} {
		if p.phase != nil {
			when = append(when, []string{p.name, fmt.Sprintf("%s in %s, %s, %s", human.Counted(p.phase.Requests, "request"),
				human.Seconds(p.phase.Seconds), human.Rate(p.phase.OpsPerSec), human.Counted(p.phase.Errors, "error"))})
		}
	}
	return when
}

// sortedFacts returns a row for each key, in alphabetical order.
func sortedFacts(values map[string]string) (rows [][]string) {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		rows = append(rows, []string{human.Clean(key), cmp.Or(human.Clean(values[key]), `""`)})
	}
	return rows
}

// fields returns the scalar fields of a struct, each with its JSON name.
func fields(v reflect.Value) [][]string {
	var rows [][]string
	for i := range v.NumField() {
		name := results.JSONName(v.Type().Field(i))
		switch value := v.Field(i); value.Kind() {
		case reflect.Map:
			if settings, ok := value.Interface().(map[string]string); ok {
				rows = append(rows, sortedFacts(settings)...)
			}
		case reflect.Slice, reflect.Pointer:
			// Other sections show these.
		default:
			rows = append(rows, []string{strings.ReplaceAll(name, "_", " "), factText(name, value)})
		}
	}
	return rows
}

// factText formats a scalar value. The suffix of the field's name gives the
// unit.
func factText(name string, v reflect.Value) string {
	switch v.Kind() {
	case reflect.Float64:
		f := v.Float()
		switch {
		case math.IsNaN(f), math.IsInf(f, 0), f < 0: // unknown
			return human.None
		case strings.HasSuffix(name, "_share"):
			return human.Percent(f)
		case strings.HasSuffix(name, "_per_sec"):
			return human.Rate(f)
		case strings.HasSuffix(name, "_seconds"):
			return human.Seconds(f)
		}
		return strconv.FormatFloat(f, 'f', -1, 64)
	case reflect.Uint64:
		if strings.HasSuffix(name, "_bytes") {
			return human.Bytes(float64(v.Uint()))
		}
	case reflect.Int, reflect.Int64:
		return human.Count(v.Int())
	case reflect.Bool:
		if v.Bool() {
			return "yes"
		}
		return "no"
	}
	return cmp.Or(human.Clean(fmt.Sprint(v.Interface())), human.None)
}
