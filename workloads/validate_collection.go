package workloads

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"slotbench/internal/lists"
)

// validateCollection checks the type and elements of a family's keys.
func validateCollection(f *Faults, at string, in *Family) {
	kind := in.kind()
	if !slices.Contains(types, kind) {
		f.add(at+".type", "%q is unknown; want one of %s", kind, joinTypes(types))
		return
	}
	only := func(field string, isSet bool, kinds ...Type) {
		f.addIf(isSet && !slices.Contains(kinds, kind), at+"."+field, "has no meaning for type %s, only for %s; leave it out", kind, joinTypes(kinds))
	}
	only("elements", in.Elements != "", Hash, List, Set, SortedSet, Bitmap)
	only("element", in.Element != "", Hash, Set, SortedSet, Stream)
	only("universe", in.Universe != 0, Hash, List, Set, SortedSet, Bitmap, Stream)
	only("scores", in.Scores != "", SortedSet)
	only("counter", in.Counter, String, Hash)
	f.addIf((kind == Stream || kind == Channel) && valueOr(in.Preload, false), at+".preload", "is true, but of type %s nothing is preloaded; leave it out", kind)
	_, _, err := parseContent(in.Content)
	f.addError(at+".content", err)
	_, err = parseElement(in.Element)
	f.addError(at+".element", err)
	f.addIf(in.Universe < 0 || in.Universe > MaxUniverse, at+".universe", "is %d; want the number of names to draw from, 1 to %d", in.Universe, int64(MaxUniverse))
	if _, _, err := parseSpan(in.Scores); in.Scores != "" && err != nil {
		f.add(at+".scores", "%v", err)
	}
	validateElements(f, at, in)
}

// validateElements checks the number of elements in a new key.
func validateElements(f *Faults, at string, in *Family) {
	most := MaxElements
	if in.kind() == Bitmap {
		most = MaxBits
	}
	elements := validateAmount(f, at+".elements", in.elementCount(), most)
	f.addIf(in.Universe > 0 && in.kind() != List && int64(elements) > in.Universe, at+".universe", "is %d, but a key has up to %d elements; want at least as many names", in.Universe, elements)
}

// validateAmount checks that a size form gives only numbers from 1 to most. It
// returns the largest number that the form gives, or 0 after a fault.
func validateAmount(f *Faults, field, form string, most int) (largest int) {
	amount, err := parseSizes(form)
	switch {
	case err != nil:
		f.addError(field, err)
	case amount.low < 1 || amount.high > most:
		f.add(field, "is %q; want 1 to %d", form, most)
	default:
		return amount.high
	}
	return 0
}

func joinTypes(all []Type) string {
	return strings.Join(lists.Map(all, func(t Type) string { return string(t) }), ", ")
}

// validateKeySize checks the filler of a template. A template with a filler
// needs a key size, and a key size needs a filler.
func validateKeySize(f *Faults, at string, in *Family, parts []part) {
	fillers := 0
	for _, p := range parts {
		if p.kind == padField {
			fillers++
		}
	}
	switch {
	case in.KeySize == "" && fillers > 0:
		f.add(at+".key", "uses %%[pad], but the family has no key_size; set it")
	case in.KeySize == "":
	case fillers != 1:
		f.add(at+".key", "uses %%[pad] %d times; use it once, where the key is padded to its key_size", fillers)
	default:
		if sizes, err := parseSizes(in.KeySize); err != nil {
			f.add(at+".key_size", "%v", err)
		} else if sizes.high > MaxKeySize {
			f.add(at+".key_size", "goes up to %d bytes, the limit is %d; give it a max", sizes.high, MaxKeySize)
		}
	}
}

// validateKeyRange checks the fields of key-range popularity.
func validateKeyRange(f *Faults, at string, p *Popularity) {
	if p.Ranges < 1 || p.Ranges > MaxKeyRanges {
		f.add(at+".key_ranges", "is %d; want the number of ranges to divide the keys into, 1 to %d", p.Ranges, MaxKeyRanges)
		return
	}
	if len(p.Terms) != 4 {
		f.add(at+".terms", "has %d numbers; want [a, b, c, d] of a·exp(b·i) + c·exp(d·i)", len(p.Terms))
		return
	}
	for _, t := range p.Terms {
		if math.IsNaN(t) || math.Abs(t) > maxTerm {
			f.add(at+".terms", "has %v; want numbers from %g to %g", t, -maxTerm, maxTerm)
			return
		}
	}
	first := rangeWeights(p.Terms, 1)[0] // only the first weight must be positive; the weights of the other ranges may be 0
	f.addIf(!(first > 0) || math.IsInf(first, 1), at+".terms", "make the weight of the first range %v; want one above 0", first)
	for _, weight := range rangeWeights(p.Terms, p.Ranges) {
		if weight > maxWeight || math.IsNaN(weight) {
			f.add(at+".terms", "make a range weigh %g, the limit is %g", weight, maxWeight)
			return
		}
	}
}

// maxTerm is the largest absolute value of a term of key-range.
const maxTerm = 1e6

// validateScripts checks the scripts' names and sizes.
func (s *Spec) validateScripts(f *Faults) {
	if f.overLimit("scripts", len(s.Scripts), MaxScripts) {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(s.Scripts)) {
		source := s.Scripts[name]
		switch {
		case name == "" || strings.ContainsAny(name, " {}[].:"):
			f.add("scripts", "has the name %q; want one without spaces, dots, colons and brackets", clip(name))
		case strings.TrimSpace(source) == "":
			f.add("scripts."+name, "is empty; write Lua, as return redis.call('GET', KEYS[1])")
		case len(source) > MaxScriptBytes:
			f.add("scripts."+name, "is %d bytes long, the limit is %d", len(source), MaxScriptBytes)
		case !s.callsScript(name):
			f.add("scripts."+name, "is called by no operation; call it by EVALSHA {script:%s} 1 {key}, or leave it out", name)
		}
	}
}

// callsScript reports whether an operation calls the script.
func (s *Spec) callsScript(name string) bool {
	placeholder := fmt.Sprintf("{script:%s}", name)
	for i := range s.Operations {
		calls, _ := s.Operations[i].calls(s)
		for _, m := range calls {
			if strings.Contains(m.Command, placeholder) {
				return true
			}
		}
	}
	return false
}
