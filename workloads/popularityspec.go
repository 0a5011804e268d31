package workloads

import (
	"maps"
	"reflect"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/popularity"
	"slotbench/internal/text/human"
)

// The kinds of popularity.
const (
	Uniform     = popularity.Uniform
	Zipf        = popularity.Zipf
	Sequential  = popularity.Sequential
	Hotspot     = popularity.Hotspot
	Latest      = popularity.Latest
	KeyRange    = popularity.KeyRange
	Exponential = popularity.Exponential
	Gaussian    = popularity.Gaussian
	// ScrambledZipf is the request distribution that YCSB calls "zipfian".
	ScrambledZipf = popularity.ScrambledZipf
)

// Popularity is a distribution of requests over keys. A parameter that is nil has its default.
type Popularity struct {
	Kind     string   `yaml:"kind,omitempty" json:"kind,omitempty"`         // default: uniform
	Exponent *float64 `yaml:"exponent,omitempty" json:"exponent,omitempty"` // for zipf and latest; default 0.99
	InOrder  bool     `yaml:"in_order,omitempty" json:"in_order,omitempty"` // the first keys are the most popular, instead of random ones
	Data     *float64 `yaml:"data,omitempty" json:"data,omitempty"`         // for hotspot: share of the keys that are popular; default 0.2
	Requests *float64 `yaml:"requests,omitempty" json:"requests,omitempty"` // for hotspot: share of the requests for popular keys; default 0.8
	// Exponential: the first Fraction of the keys, by rank, gets Percentile
	// percent of the requests.
	Percentile *float64 `yaml:"percentile,omitempty" json:"percentile,omitempty"` // default 95
	Fraction   *float64 `yaml:"fraction,omitempty" json:"fraction,omitempty"`     // default 0.857
	// Key-range: the i-th of Ranges ranges, from 1, gets requests in proportion
	// to a·exp(b·i) + c·exp(d·i), where Terms is [a, b, c, d].
	Ranges int64     `yaml:"key_ranges,omitempty" json:"key_ranges,omitempty"`
	Terms  []float64 `yaml:"terms,omitempty" json:"terms,omitempty"`
	// Gaussian: the normal distribution over the keys' numbers. Mean and
	// Deviation are shares of the number of keys.
	Mean      *float64 `yaml:"mean,omitempty" json:"mean,omitempty"`     // default 0.5
	Deviation *float64 `yaml:"stddev,omitempty" json:"stddev,omitempty"` // default 1/6
}

// String returns the kind and its parameters in words, as reports show them.
func (p Popularity) String() string { return p.fields().String() }

// isZero reports whether no field is set.
func (p Popularity) isZero() bool { return len(p.fields()) == 0 }

// parameter returns the value of one of the kind's parameters, or its default.
func (p Popularity) parameter(name string) float64 { return p.fields().Number(name) }

// fields returns the fields that are set, by their names in a file. It reads the struct's
// tags, so that a new field needs no other code. JSON would not do: it has no NaN, which a
// file may have and validation must refuse.
func (p Popularity) fields() popularity.Fields {
	fields := popularity.Fields{}
	for field, value := range reflect.ValueOf(p).Fields() {
		isEmptyList := value.Kind() == reflect.Slice && value.Len() == 0
		if value.IsZero() || isEmptyList {
			continue
		}
		name, _, _ := strings.Cut(field.Tag.Get("yaml"), ",")
		if value = reflect.Indirect(value); value.CanInt() {
			fields[name] = float64(value.Int())
		} else {
			fields[name] = value.Interface()
		}
	}
	return fields
}

// validatePopularity checks a popularity against the row of its kind in popularity.Kinds.
func validatePopularity(f *Faults, at string, p *Popularity) {
	kind := popularity.Named(p.Kind)
	if kind == nil {
		f.add(at+".kind", "%q is unknown; want one of %s", p.Kind, strings.Join(popularity.Names(popularity.Kinds), ", "))
		return
	}
	fields := p.fields()
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if !kind.Takes(name) {
			takers := lists.Where(popularity.Kinds, func(k popularity.Kind) bool { return k.Takes(name) })
			f.add(at+"."+name, "has no meaning for kind %s, only for %s; leave it out or change the kind",
				kind.Name, strings.Join(popularity.Names(takers), " and "))
		}
	}
	for _, parameter := range kind.Parameters {
		value, isSet := fields[parameter.Name].(float64)
		if isSet && parameter.Accepts != nil && !parameter.Accepts(value) {
			f.add(at+"."+parameter.Name, "is %v; want %s", value, parameter.Want)
		}
	}
	if validate := implementationOf(kind).validate; validate != nil {
		validate(f, at, p)
	}
}

// validateChannelPopularity checks the popularity by which subscribers choose their channels.
func validateChannelPopularity(f *Faults, at string, p *Popularity) {
	validatePopularity(f, at, p)
	if kind := popularity.Named(p.Kind); kind != nil && kind.OnlyKeys {
		others := lists.Where(popularity.Kinds, func(k popularity.Kind) bool { return !k.OnlyKeys })
		f.add(at+".kind", "%q does not apply to channels; use %s", p.Kind, human.Enumerate(popularity.Names(others), "or"))
	}
}
