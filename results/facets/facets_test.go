package facets

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"slotbench/results"
)

// exempt says why runs that differ only in a field of results.Config are alike.
var exempt = map[string]string{
	"Seed":             "repetitions differ in it; a comparison warns if its sides have different seeds",
	"KeyPrefix":        "it may be new in each run; assess says which metrics it changes",
	"MaxConnections":   "it only bounds a search, whose result is a facet",
	"MigrationChosen":  "only reports read it; the load and the slots are the same",
	"RateChosen":       "it follows from RateFrom",
	"RateOfPreset":     "the same rate is the same load, whoever chose it",
	"GivenConnections": "the same connections are the same load, whoever chose them",
	"SystemFlags":      "each has its own facet, whether one system got it or all",
	"ValueBytes":       "it follows from Workload, and older records lack it",
	"Percentiles":      "they only add rows to a report",
	"IterationsPerSec": "RatePerSec holds the same rate, in whichever unit it was given",
	"Iterations":       "Requests holds the same length, in whichever unit it was given",
	"Topology":         "LayoutDigest tells the slots apart, whatever their file is called; only a balanced layout counts by its name",
	"WorkloadKeys":     "the same keys are the same load, whoever chose them",
	"CoresShared":      "it explains ServerCPUs and ClientCPUs",
}

func TestEachFieldOfConfigTellsRunsApart(t *testing.T) {
	base := results.Record{Config: results.Config{MigrateSlots: 1}}
	for field := range reflect.TypeFor[results.Config]().Fields() {
		other := base
		change(reflect.ValueOf(&other.Config).Elem().FieldByIndex(field.Index))
		switch alike, why := slices.Equal(Of(&base), Of(&other)), exempt[field.Name]; {
		case alike && why == "":
			t.Errorf("runs that differ in Config.%s count as alike: give it a row in Of, or a reason in exempt", field.Name)
		case !alike && why != "":
			t.Errorf("Config.%s has a facet: remove it from exempt", field.Name)
		}
	}
}

// change gives a field a value other than 0 and 1.
func change(v reflect.Value) {
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(true)
	case reflect.String:
		v.SetString("other")
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		change(v.Elem())
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		change(v.Index(0))
	case reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(reflect.Zero(v.Type().Key()), reflect.Zero(v.Type().Elem()))
	case reflect.Struct:
		change(v.Field(0))
	default:
		v.Set(reflect.ValueOf(7).Convert(v.Type()))
	}
}

func TestFlagsCompareWithThoseOfOlderRecords(t *testing.T) {
	today := &results.Record{Flags: []results.Flag{{Name: "limit", Value: "1000"}, {Name: "fill", Value: "true"}}}
	for line, want := range map[string]bool{
		"replay --limit=1k --fill trace.csv":  true,
		"replay --limit 1000 --fill --resp 2": true,
		"replay --limit 1000 --fill --resp 3": false,
		"replay --limit 1000":                 false,
	} {
		if alike := slices.Equal(Of(today), Of(&results.Record{Command: strings.Fields(line)})); alike != want {
			t.Errorf("%s: alike is %v, want %v", line, alike, want)
		}
	}
}

func TestSkippedWarmupContinuesItsSeries(t *testing.T) {
	older := Of(&results.Record{Config: results.Config{WarmupSeconds: 2}})
	for _, f := range Of(&results.Record{Config: results.Config{SkippedWarmupSeconds: 2}}) {
		if !slices.Contains(older, f) && (f.Kind == Load || f.Divides != Nothing) {
			t.Errorf("%+v sets the run apart from one of an older release", f)
		}
	}
}
