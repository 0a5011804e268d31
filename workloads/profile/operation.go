package profile

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/keyspec"
	"slotbench/workloads"
)

// operation holds a family's requests that have the same pattern.
type operation struct {
	f        *Fitted
	usage    *usage
	requests []*logged
}

// operations groups the requests by their patterns.
func (u *usage) operations(f *Fitted) (all []*operation) {
	byPattern := map[string]*operation{}
	for _, r := range u.requests {
		pattern := fmt.Sprint(r.transaction, lists.Map(r.calls, func(c call) string { return c.pattern() }))
		if byPattern[pattern] == nil {
			byPattern[pattern] = &operation{f: f, usage: u}
			all = append(all, byPattern[pattern])
		}
		byPattern[pattern].requests = append(byPattern[pattern].requests, r)
	}
	return all
}

func (o *operation) family() *workloads.Family { return &o.f.Spec.Families[o.usage.family] }

// mix returns the operation without a name. listed says whether it is known which keys existed.
func (o *operation) mix(listed bool) workloads.Mix {
	first := o.requests[0]
	m := workloads.Mix{Weight: new(float64(len(o.requests))), Families: []string{o.family().Name}, Transaction: first.transaction}
	var steps []workloads.Step
	for i := range first.calls {
		steps = append(steps, o.step(i))
	}
	if len(steps) == 1 {
		steps[0].Misses = o.misses(listed)
	}
	if m.Transaction || len(steps) > 1 {
		m.Steps = steps
		return m
	}
	m.Command = steps[0].Command
	m.Count = steps[0].Count
	m.TTL = steps[0].TTL
	m.Misses = steps[0].Misses
	m.AnySlot = m.Count != "" && first.calls[0].has("keys", "pairs") && !o.withinTags()
	if m.Command == "GET {key}" || m.Command == "SET {key} {value}" { // as --ratio knows them
		m.Command = first.calls[0].verb
	}
	return m
}

// withinTags reports whether one tag of the family can supply the keys of a request.
func (o *operation) withinTags() bool {
	in := o.family()
	return (in.Slots != "" || in.Tags != nil) && !slices.ContainsFunc(o.requests, func(r *logged) bool {
		return r.crossSlot || slices.ContainsFunc(r.keys, func(k loggedKey) bool { return k.template != r.keys[0].template })
	})
}

// numbers returns an argument's number in each request.
func (o *operation) numbers(call, arg int) []int64 {
	return lists.Map(o.requests, func(r *logged) int64 { return r.calls[call].args[arg].number })
}

// ttls returns the time to live for an argument in each request, in the argument's unit.
func (o *operation) ttls(call, arg int, unit time.Duration) []int64 {
	added := int64(o.f.lengthenTTL(o.family()) / unit)
	return lists.Map(o.numbers(call, arg), func(n int64) int64 { return min(max(n, 1)+added, int64(workloads.MaxTTL/unit)) })
}

// step returns the form of the i-th command.
func (o *operation) step(i int) (s workloads.Step) {
	c := &o.requests[0].calls[i]
	most := workloads.MaxElements
	if c.has("keys", "pairs") {
		most = workloads.MaxKeysPerCall
	}
	counts := lists.Map(o.requests, func(r *logged) int64 { return int64(min(r.calls[i].repeats, most)) })
	several := slices.Max(counts) > 1
	if several {
		s.Count = distribution(counts, "")
	}
	words := []string{c.verb}
	for j, a := range c.args {
		switch a.role {
		case "seconds":
			s.TTL = distribution(o.ttls(i, j, time.Second), "s")
		case "millis":
			s.TTL = distribution(o.ttls(i, j, time.Millisecond), "ms")
		}
		if word := o.word(i, j, several); word != "" {
			words = append(words, word)
		}
	}
	s.Command = strings.Join(words, " ")
	if several && c.has("each") {
		s.Command = strings.Replace(s.Command, "[ ", "[", 1) + "]"
	}
	return s
}

// countedWords holds the words for the roles that depend on whether there is one item, or several.
var countedWords = map[bool]map[string]string{
	false: {"each": "", "keys": "{key}", "pairs": "{key} {value}", "numkeys": "1"},
	true:  {"each": "[", "keys": "{keys}", "pairs": "{pairs}", "numkeys": "{count}"},
}

// word returns what stands for argument j of command i.
func (o *operation) word(i, j int, several bool) string {
	const longestName, longestStep = 64, 2 // larger steps would soon lengthen the numbers
	const shortestUnique = 4
	c, numbers := &o.requests[0].calls[i], o.numbers(i, j)
	role := c.args[j].role
	repeated := func(text string, most int64) string {
		return strings.Repeat(text, int(max(1, min(mean(numbers), most))))
	}
	switch role {
	case "each", "keys", "pairs", "numkeys":
		return countedWords[several][role]
	case "value", "text":
		if role == "value" && o.fitsShapes(numbers) {
			return "{value}"
		}
		return "{value:" + distribution(clamped(numbers, 0, workloads.MaxValueBytes), "") + "}"
	case "element":
		adds := c.is("SADD", "ZADD", "HSET", "HSETNX", "HMSET")
		if adds && o.requests[0].count(keyspec.Pops) > 0 { // a new member for each one that is popped
			return fmt.Sprintf("{value:%d}", max(mean(numbers), shortestUnique))
		}
		if several || !adds || (!o.usage.removes && (!c.has("value") || o.fitsShapes(o.numbers(i, j+1)))) {
			return "{element}"
		}
		fallthrough
	case "removed":
		return repeated("9", longestName) // an element besides the preload's, which an intset takes too
	case "name":
		return repeated(string(rune('Z'-j/2%26)), longestName)
	case "size":
		return strconv.FormatInt(mean(numbers), 10)
	case "start":
		return strconv.FormatInt(magnitude(mean(numbers)), 10)
	case "end":
		start, end := mean(o.numbers(i, j-1)), mean(numbers)
		if end >= 0 {
			end = max(0, end-start+magnitude(start))
		}
		return strconv.FormatInt(end, 10)
	case "offset":
		return fmt.Sprintf("{number:0-%d}", magnitude(max(0, slices.Max(numbers))))
	case "step":
		return repeated("1", longestStep)
	case "below":
		return "-" + repeated("1", longScore)
	case "min", "max":
		if c.has("=LIMIT") {
			return map[string]string{"min": "-inf", "max": "+inf"}[role]
		}
		return o.f.scoreBound(o.usage.family, role == "max")
	case "first":
		return "-"
	case "last":
		return "+"
	}
	if constant, is := strings.CutPrefix(role, "="); is {
		return constant
	}
	return "{" + role + "}"
}

// fitsShapes reports whether written values are about as long as those that the family holds.
// They can then keep the size of each key. The tolerance is the error of a length that is
// derived from the allocator's size class.
func (o *operation) fitsShapes(lengths []int64) bool {
	const tolerance = 0.15
	rows := o.f.shapes[o.usage.family]
	bytes := lists.SumOf(rows, func(s shapeRow) float64 { return float64(s.Keys) * float64(s.Bytes+s.Digits) / float64(s.Elements) })
	keys := lists.SumOf(rows, func(s shapeRow) float64 { return float64(s.Keys) })
	return o.f.holdsIntegers(o.usage.family) || math.Abs(float64(mean(lengths))*keys-bytes) < tolerance*bytes
}

// guessed reports whether the size of a command's reply depends on the user's values.
func (c *call) guessed() bool {
	return c.command().Is(keyspec.Combines) ||
		(c.has("min", "max", "first", "last") && !c.is("ZCOUNT", "ZLEXCOUNT"))
}

// magnitude keeps the four highest bits of a position, which is often made from a user's id.
func magnitude(position int64) int64 {
	return position &^ (1<<max(0, octave(position)-4) - 1)
}

func mean(numbers []int64) int64 {
	return int64(math.Floor(float64(lists.Sum(numbers))/float64(len(numbers)) + 0.5))
}

func clamped(numbers []int64, least, most int64) []int64 {
	return lists.Map(numbers, func(n int64) int64 { return max(least, min(n, most)) })
}

// distribution returns numbers with a unit as a weighted list: the mean of each octave.
func distribution(numbers []int64, unit string) string {
	var byOctave [64][]int64
	for _, n := range numbers {
		byOctave[octave(n)] = append(byOctave[octave(n)], n)
	}
	var parts []string
	for _, alike := range byOctave {
		if len(alike) > 0 {
			parts = append(parts, fmt.Sprintf("%d%s:%d", mean(alike), unit, len(alike)))
		}
	}
	return weightedList(parts)
}

// weightedList joins entries of the form VALUE:WEIGHT. A single one needs no weight.
func weightedList(parts []string) string {
	if len(parts) == 1 {
		parts[0], _, _ = strings.Cut(parts[0], ":")
	}
	return strings.Join(parts, ",")
}
