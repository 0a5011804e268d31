package profile

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/template"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/workloads"
)

// usage holds the logged requests that go to one family.
type usage struct {
	family   int // index in the spec
	requests []*logged
	pattern  *keyPattern // nil if the family stands for keys of the keyspace
	removes  bool        // some requests remove elements by name
}

// keyPattern describes keys for which the keyspace has no family: it lacks them, or its
// family holds values that their commands would refuse.
type keyPattern struct {
	template          *template.Template
	kind              workloads.Type
	counter, sketches bool // the strings are integers; HyperLogLogs
}

func (r *logged) calling(verbs ...string) bool {
	return slices.ContainsFunc(r.calls, func(c call) bool { return c.is(verbs...) })
}

func (r *logged) counts() bool {
	return slices.ContainsFunc(r.calls, func(c call) bool { return c.command().Change == keyspec.Counts })
}

// usages divides the requests among the families, and adds the families that are missing.
// A request for which there is no room becomes unfitted.
func (f *Fitted) usages(s Shape, scale float64) (all []*usage) {
	requests := slices.DeleteFunc(slices.Clone(s.Log.sample), func(r *logged) bool { return r.unfitted != "" })
	kinds, counted := map[*template.Template]rdb.Kind{}, map[*template.Template]bool{}
	for _, r := range requests {
		t := r.keys[0].template
		kinds[t] = cmp.Or(kinds[t], r.kind, r.keys[0].kind)
		counted[t] = counted[t] || r.counts()
	}
	families := map[*template.Template][]int{}
	for family, group := range f.Of {
		all = append(all, &usage{family: family})
		for _, t := range f.Groups[group] {
			families[t] = append(families[t], family)
		}
	}
	added, passing := map[keyPattern]*usage{}, passingTemplates(requests)
	for _, r := range requests {
		key := &r.keys[0]
		p := keyPattern{template: key.template, sketches: r.calling("PFADD", "PFCOUNT")}
		p.kind = cmp.Or(types[cmp.Or(r.kind, key.kind, kinds[key.template])], workloads.String)
		if publishes(r.calls[0].verb) {
			p.kind = workloads.Channel
		}
		p.counter = counted[p.template] && p.kind == workloads.String && !p.sketches
		u := added[p]
		if family := f.familyFor(r, p, families[p.template]); family >= 0 && (key.listed || !passing[p.template]) {
			u = all[family]
		} else if u == nil && len(all) == maxFamilies {
			r.unfitted = tooVaried
			continue
		} else if u == nil {
			u = &usage{family: len(all), pattern: &p}
			added[p] = u
			all = append(all, u)
		}
		u.requests = append(u.requests, r)
		u.removes = u.removes || slices.ContainsFunc(r.calls, func(c call) bool { return c.has("removed") })
	}
	for _, u := range all[len(f.Of):] {
		f.addLoggedFamily(u, s, scale)
	}
	return slices.DeleteFunc(all, func(u *usage) bool { return len(u.requests) == 0 })
}

// passingTemplates returns the templates of which the keyspace has only a few keys, and the log
// writes more new ones, as with locks. The slots of those few must not get all the requests.
// New keys that are read would have to be preloaded besides them, so there the limit is lower.
func passingTemplates(requests []*logged) map[*template.Template]bool {
	const fewReadKeys = 50
	seen, created := map[string]bool{}, map[*template.Template]uint64{}
	passing := map[*template.Template]bool{}
	for _, r := range requests {
		k := &r.keys[0]
		if t := k.template; t != nil && t.Keys <= fewPlacedKeys && r.write && !k.listed && !seen[k.text] {
			seen[k.text] = true
			created[t]++
			passing[t] = created[t] > t.Keys
		}
	}
	for _, r := range requests {
		if t := r.keys[0].template; passing[t] && !r.write && t.Keys > fewReadKeys {
			delete(passing, t)
		}
	}
	return passing
}

// familyFor returns the one of a template's families that suits a request, or -1.
func (f *Fitted) familyFor(r *logged, p keyPattern, families []int) int {
	_, tagged := slot.Tag([]byte(r.keys[0].text))
	best := -1
	for _, i := range families {
		in := &f.Spec.Families[i]
		suits := in.Type == p.kind && !p.sketches && (!r.counts() || f.holdsIntegers(i))
		if suits && (best < 0 || tagged == strings.Contains(in.Key, "{")) {
			best = i
		}
	}
	return best
}

func (f *Fitted) holdsIntegers(family int) bool {
	rows := f.shapes[family]
	return len(rows) > 0 && !slices.ContainsFunc(rows, func(s shapeRow) bool { return s.Digits == 0 })
}

// addLoggedFamily adds the family for a pattern. Its keys hold what the log writes to them,
// and are preloaded only if the log then reads them.
func (f *Fitted) addLoggedFamily(u *usage, s Shape, scale float64) {
	seen, bySlot := map[string]bool{}, make([]uint32, slot.DefaultCount)
	keyBytes, read := 0, false
	const fewDeleted = 100 // their memory does not matter
	deleted := map[string]bool{}
	for _, r := range u.requests {
		for _, k := range r.keys {
			read = read || (!r.write && k.exists)
			if k.exists && r.calling("DEL", "UNLINK") && len(r.calls) == 1 {
				deleted[k.text] = true
			}
			if !seen[k.text] {
				seen[k.text] = true
				bySlot[slot.Of([]byte(k.text))]++
				keyBytes += len(k.text)
			}
		}
	}
	name := f.nextName(s, u.pattern.template)
	prefix := keyPrefix(u.family)
	in := workloads.Family{Name: name, Key: prefix + ":%d", Type: u.pattern.kind, Share: new(float64(len(seen)))}
	if s.BySlot && len(seen) <= fewPlacedKeys {
		in.Key = prefix + ":%[member]d-%[slot]s"
		in.Slots = plainSlots(bySlot)
	}
	padKeys(&in, *in.Share, []*template.Class{{Keys: uint64(len(seen)), KeyBytes: uint64(keyBytes)}})
	if in.Type != workloads.Channel {
		f.shapes[u.family] = []shapeRow{{Shape: u.writtenShape(int64(len(seen)))}}
		in.Shapes = formatRows(f.shapes[u.family])
		in.Preload = new(read && !u.pattern.sketches)
	}
	if left := len(seen) - len(deleted); len(deleted) > fewDeleted && float64(len(seen)) > notableDrift*float64(left) {
		f.notices.Add(dataDrifts.Newf("family %s keeps all its %d logged keys, of which the application deleted %d, so it takes more memory; "+
			"loadgen replay sends the log itself", name, len(seen), len(deleted)).About(name))
	}
	f.Spec.Keys += int64(math.Ceil(*in.Share * scale))
	f.Spec.Families = append(f.Spec.Families, in)
	f.note("the families from %s on are made from the log alone, and are not compared with the keyspace", f.Spec.Families[len(f.Of)].Name)
}

// writtenShape returns the mean shape that the writes give to a number of keys.
func (u *usage) writtenShape(keys int64) workloads.Shape {
	shape := workloads.Shape{Keys: keys, Elements: 1, Slot: workloads.NoSlot}
	kind := u.pattern.kind
	role := cmp.Or(map[workloads.Type]string{workloads.Set: "element", workloads.SortedSet: "element", workloads.Stream: "text"}[kind], "value")
	length, count := u.written(role)
	if kind != workloads.String {
		popped := lists.SumOf(u.requests, func(r *logged) int { return r.count(keyspec.Pops, keyspec.Moves) })
		deleted := len(lists.Where(u.requests, func(r *logged) bool { return r.calling("DEL", "UNLINK") }))
		shape.Elements = max(1, (count-int64(popped))/(keys+int64(deleted)))
	}
	if kind == workloads.Hash {
		field, _ := u.written("element")
		shape.Field = min(field, workloads.MaxKeySize)
		shape.Elements = 1 // further writes to a hash mostly replace its fields
		for _, r := range u.requests {
			shape.Elements = max(shape.Elements, int64(lists.SumOf(r.calls, func(c call) int { return c.repeats - 1 })+1))
		}
	}
	if u.pattern.counter {
		shape.Digits = sharedDigits
	} else {
		shape.Bytes = min(length, workloads.MaxValueBytes) * shape.Elements
	}
	return shape
}

// written returns the mean length and the number of the writes' arguments with a role.
func (u *usage) written(role string) (length, count int64) {
	for _, r := range u.requests {
		for _, c := range r.calls {
			for _, a := range c.args {
				if r.write && a.role == role {
					length += a.number * int64(c.repeats)
					count += int64(c.repeats)
				}
			}
		}
	}
	return (length + count/2) / max(count, 1), count
}

// fitScores gives large sorted sets the logged length of scores, which their memory does not show.
func (f *Fitted) fitScores(u *usage) {
	const mostDigits = 15
	digits, count := u.written("score")
	rows := f.shapes[u.family]
	if count == 0 || f.Spec.Families[u.family].Type != workloads.SortedSet {
		return
	}
	for i := range rows {
		if c := rows[i].class; c == nil || (!isPacked(c.Encoding) && c.Encoding != rdb.EncodingUnknown) {
			rows[i].Score = min(digits, mostDigits)
		}
	}
	f.Spec.Families[u.family].Shapes = formatRows(rows)
}

// scoreBound returns a bound of the lowest tenth of a family's usual scores.
func (f *Fitted) scoreBound(family int, upper bool) string {
	digits := int64(usualScore)
	if rows := f.shapes[family]; len(rows) > 0 {
		digits = cmp.Or(slices.MaxFunc(rows, func(a, b shapeRow) int { return cmp.Compare(a.Keys, b.Keys) }).Score, digits)
	}
	bound := int64(math.Pow10(int(digits - 1)))
	if upper {
		bound += bound * 9 / 10
	}
	return strconv.FormatInt(bound, 10)
}
