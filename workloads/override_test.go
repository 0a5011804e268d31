package workloads

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
)

func TestParsePopularity(t *testing.T) {
	for text, want := range map[string]Popularity{
		"uniform":                        {Kind: Uniform},
		"0":                              {Kind: Zipf, Exponent: new(0.0)},
		"zipf:1.2":                       {Kind: Zipf, Exponent: new(1.2)},
		"zipf:exponent=2,in_order=true":  {Kind: Zipf, Exponent: new(2.0), InOrder: true},
		"hotspot:data=0.01,requests=0.9": {Kind: Hotspot, Data: new(0.01), Requests: new(0.9)},
		"key-range:key_ranges=3,terms=[1,-2,3,4]": {Kind: KeyRange, Ranges: 3, Terms: []float64{1, -2, 3, 4}},
	} {
		if got, err := parsePopularity(text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, %v; want %+v", text, got, err, want)
		}
	}
	spec, _ := Load(Default)
	for _, text := range []string{"null", "zpif", "-1", "NaN", "zipf:", "zipf:s=1", "zipf:exponent=x", "uniform:exponent=1"} {
		if _, err := spec.WithPopularity(text); err == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}

func FuzzParsePopularity(f *testing.F) {
	f.Add("key-range:key_ranges=3,terms=[1,-2,3,4]")
	f.Fuzz(func(t *testing.T, text string) {
		if p, err := parsePopularity(text); err == nil && p.Kind == "" {
			t.Errorf("%q has no kind", text)
		}
	})
}

func TestOverridesReachEveryPartAndKeepTheOriginal(t *testing.T) {
	for _, name := range Names() {
		spec, _ := Load(name)
		changed, err := spec.WithPopularity("1.5")
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range changed.Families {
			if !f.Popularity.isZero() {
				t.Errorf("%s: family %s keeps its popularity", name, f.Name)
			}
		}
		changed, err = spec.WithTTL("77s")
		switch {
		case name == "cart" && (err != nil || !strings.Contains(fmt.Sprint(changed.Operations), "77s")):
			t.Errorf("cart: no step has the TTL: %v", err)
		case name == "ycsb-c" && err == nil:
			t.Error("ycsb-c only reads, but takes a TTL")
		}
		if original, _ := Load(name); !reflect.DeepEqual(spec, original) {
			t.Errorf("%s has changed", name)
		}
	}
}

func TestReachableKeys(t *testing.T) {
	for lines, want := range map[string]int64{
		"SET user:{n} v":                500,
		"GET {key};INCR all":            500,
		"SET user:{id} v;GET user:{id}": 1,
		"SADD set {key}":                1,
		"MGET {a}:{number:1-10} {a}:%d": 11,
		"SET {unique} v":                -1,
		"PING":                          0,
	} {
		spec := Spec{Name: "lines", Keys: 500, Commands: &Commands{}}
		for line := range strings.SplitSeq(lines, ";") {
			spec.Commands.Send = append(spec.Commands.Send, Line{Command: line})
		}
		w, err := spec.Compile(Options{})
		if err != nil {
			t.Fatal(err)
		}
		if got := w.ReachableKeys(); got != want {
			t.Errorf("%s reaches %d keys, want %d", lines, got, want)
		}
	}
}

func TestFaultsShowAValidExample(t *testing.T) {
	for _, field := range []string{"popularity", "families", "operations", "commands", "preload", "run", "events"} {
		_, err := Parse("w.yaml", []byte("name: w\n"+field+": word\n"))
		_, example, _ := strings.Cut(err.Error(), exampleHeading)
		if _, invalid := Parse("example", []byte(example)); invalid != nil || !strings.Contains(example, field+":") {
			t.Errorf("want a valid file with %s in:\n%v\n%v", field, err, invalid)
		}
	}
}

func TestAnRDBFileIsNoWorkload(t *testing.T) {
	if _, err := Parse("dump.rdb", []byte("REDIS0010\xfa\x09redis-ver")); err == nil || !strings.Contains(err.Error(), "analyze fit") {
		t.Errorf("got %v, want the way to a workload", err)
	}
}

func TestFlagsApplyToPresetsWhoseSETsHaveOptions(t *testing.T) {
	for _, name := range []string{"twitter-18", "twitter-52"} {
		spec, _ := Load(name)
		lasting, err := spec.WithTTL("none")
		if err != nil {
			t.Fatalf("%s without a TTL: %v", name, err)
		}
		for ratio, want := range map[string]float64{"0:1": 0, "1:1": 0.5} {
			w, err := lasting.Compile(Options{Ratio: ratio})
			if err != nil {
				t.Fatal(err)
			}
			writes := 0.0
			for _, op := range w.Ops() {
				if op.Write {
					writes += op.Weight
				}
			}
			if writes < want-1e-9 || writes > want+1e-9 || w.PreloadExpires() {
				t.Errorf("%s at %s: %v of the requests write, want %v; keys expire: %v", name, ratio, writes, want, w.PreloadExpires())
			}
		}
	}
}
