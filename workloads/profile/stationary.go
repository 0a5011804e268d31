package profile

// An application removes what it has added, but a workload draws each key anew. This file keeps
// the data as it was preloaded, at any rate: no key expires, and each push that the
// application undoes is in one operation with the command that undoes it. Other removals name
// absent keys or elements, since the replies would otherwise shrink with time.

import (
	"slices"
	"time"

	"slotbench/internal/base/hash"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/keyspec"
	"slotbench/workloads"
)

const (
	// addedTTL lengthens the TTLs of preloaded keys. With the logged ones, the hit ratio and the
	// memory would depend on the rate, and on which keys the writes happen to renew.
	addedTTL = 24 * time.Hour
	// notableDrift is the factor by which an amount of data may differ from the original's.
	notableDrift = 1.5
	// fewLists is the number of lists up to which LTRIM takes the place of DEL. About ten are between
	// a DEL and its push at any time, and reads of those would miss.
	fewLists = 500
)

func preloads(in *workloads.Family) bool {
	return lists.ValueOr(in.Preload, true) && in.Type != workloads.Channel
}

// lengthenTTL returns what to add to the TTLs of a family.
func (f *Fitted) lengthenTTL(in *workloads.Family) time.Duration {
	if !preloads(in) {
		return 0
	}
	f.note("TTLs are a day longer, so that hits and memory stay as logged at any rate; the server's work of expiring keys is left out")
	return addedTTL
}

// plainPop returns the pop that a blocking command makes, and any other
// command as it is. Of several keys, it takes the first that the log has written.
func (l *Log) plainPop(args [][]byte) [][]byte {
	c := keyspec.Find(args)
	if c == nil || len(args) < 3 {
		return args
	}
	switch c.Name {
	case "BLPOP", "BRPOP", "BZPOPMIN", "BZPOPMAX":
		at := slices.IndexFunc(args[1:len(args)-1], func(key []byte) bool { return l.endMicros[hash.Text(key)] > 0 })
		return [][]byte{[]byte(c.Name[len("B"):]), args[1+max(at, 0)]}
	case "BLMOVE", "BRPOPLPUSH":
		return [][]byte{[]byte("RPOP"), args[1]}
	}
	return args
}

// changing returns the requests that have a command with one of some changes.
func (u *usage) changing(changes ...keyspec.Change) []*logged {
	return lists.Where(u.requests, func(r *logged) bool { return r.count(changes...) > 0 })
}

// count returns the number of elements that a request's commands with some changes add or take.
func (r *logged) count(changes ...keyspec.Change) (elements int) {
	for _, c := range r.calls {
		switch change := c.command().Change; {
		case !slices.Contains(changes, change):
		case change == keyspec.Pops && c.has("size"):
			elements += int(c.args[1].number)
		default:
			elements += c.repeats
		}
	}
	return elements
}

// stabilize joins the requests that lengthen a family's collections with those that shorten
// them, and marks those whose effect nothing undoes.
func (f *Fitted) stabilize(u *usage) {
	in := &f.Spec.Families[u.family]
	pushes := u.changing(keyspec.Pushes, keyspec.AddsEntry)
	pops := u.changing(keyspec.Pops)
	deletes := lists.Where(u.requests, func(r *logged) bool { return len(r.calls) == 1 && r.calling("DEL", "UNLINK") })
	expires := in.TTL != "" || len(u.changing(keyspec.SetsTTL)) > 0
	rows := f.shapes[u.family]
	keys := lists.SumOf(rows, func(s shapeRow) float64 { return float64(s.Keys) })
	length := lists.SumOf(rows, func(s shapeRow) float64 { return float64(s.Keys * s.Elements) }) / keys

	if in.Type == workloads.List {
		pops = append(pops, u.changing(keyspec.Moves, keyspec.PopsOne)...)
	} else if len(pops) > 0 {
		pushes = u.changing(keyspec.AddsMembers)
	}
	pushes = lists.Where(pushes, func(r *logged) bool { return !r.calling("DEL", "UNLINK") && r.count(keyspec.Pops) == 0 })
	pops = lists.Where(pops, func(r *logged) bool { return r.count(keyspec.Pushes, keyspec.AddsMembers) == 0 })
	drifting := pops
	if len(pushes) > 0 {
		pushes, drifting = joinPops(pushes, pops)
	}
	drifting = lists.Where(drifting, func(r *logged) bool { return r.count(keyspec.Pops) > 0 && preloads(in) })
	switch {
	case in.Type != workloads.List && in.Type != workloads.Stream, u.trimsBelow(notableDrift * length):
	case len(deletes) > 0 || expires:
		drifting = append(drifting, joinDeletes(pushes, deletes, length, in.Type == workloads.List && keys <= fewLists)...)
	default:
		drifting = append(drifting, pushes...)
	}
	u.requests = lists.Where(u.requests, func(r *logged) bool { return len(r.calls) > 0 })
	for _, r := range u.requests {
		r.drifts = r.calling("APPEND", "GETDEL", "LMPOP", "ZMPOP")
	}
	for _, r := range drifting {
		r.drifts = true
	}
}

// joinPops appends pops to the pushes, and returns those of each that are left. A queue that
// grew by less than a tenth of its pushes counts as steady. Further pops found it empty.
func joinPops(pushes, pops []*logged) (pushesLeft, popsLeft []*logged) {
	const steadyShare = 0.9
	added := func(r *logged) int { return r.count(keyspec.Pushes, keyspec.AddsMembers) }
	isSingle := func(r *logged) bool { return len(r.calls) == 1 && r.count(keyspec.Pops) <= 1 }
	popsLeft = slices.DeleteFunc(slices.Clone(pops), isSingle)
	pops = lists.Where(pops, isSingle)
	if len(pops) == 0 {
		return pushes, popsLeft
	}
	var pop call
	steady := float64(len(pops)) >= steadyShare*float64(lists.SumOf(pushes, added))
	for _, r := range pushes {
		n := added(r)
		if len(r.calls)+n > workloads.MaxSteps || (n > len(pops) && !steady) {
			pushesLeft = append(pushesLeft, r)
			continue
		}
		for range n {
			if len(pops) > 0 {
				pop = pops[0].calls[0]
			}
			if pop.command().Change != keyspec.Pops { // a workload's LMOVE has one key, and its LREM finds no value
				pop = call{verb: "LPOP", args: []argument{{role: "key"}}, repeats: 1}
			}
			r.calls = append(r.calls, pop)
			pops = dropFirst(pops)
		}
	}
	for _, r := range pops {
		r.polls = len(pushesLeft) == 0 && r.count(keyspec.Pops) > 0
	}
	return pushesLeft, popsLeft
}

// joinDeletes puts a DEL before so many pushes that the collections keep their mean length. Where
// the log has fewer DELs, the others stand for expiry. It returns the pushes if they are too few
// for that, or if the collections that they went to are not of that length.
func joinDeletes(pushes, deletes []*logged, length float64, few bool) (drifting []*logged) {
	del := call{verb: "DEL", args: []argument{{role: "keys"}}, repeats: 1}
	if len(deletes) > 0 {
		del.verb = deletes[0].calls[0].verb
	}
	added, joined := length/2, false
	for _, r := range pushes {
		n := r.count(keyspec.Pushes, keyspec.AddsEntry)
		if added += float64(n); added < length || len(r.calls) == workloads.MaxSteps {
			continue
		}
		added -= length
		joined = true
		deletes = dropFirst(deletes)
		if few && !r.transaction {
			r.calls = append(r.calls, call{verb: "LTRIM", args: []argument{{role: "key"}, {role: "start"}, {role: "end", number: int64(n - 1)}}})
		} else {
			r.calls = slices.Insert(r.calls, 0, del)
		}
	}
	known := lists.Where(pushes, func(r *logged) bool { return r.keys[0].elements > 0 })
	found := lists.SumOf(known, func(r *logged) float64 { return float64(r.keys[0].elements) }) / float64(len(known))
	if !joined || max(found/length, length/found) > notableDrift {
		return pushes
	}
	return nil
}

// dropFirst empties the first request, whose command has become part of another, and returns the rest.
func dropFirst(requests []*logged) []*logged {
	if len(requests) == 0 {
		return nil
	}
	requests[0].calls = nil
	return requests[1:]
}

// trimsBelow reports whether LTRIM or MAXLEN keeps the collections below a length.
func (u *usage) trimsBelow(length float64) bool {
	trims := func(c call) bool {
		if c.is("LTRIM") && len(c.args) == 3 {
			start, end := c.args[1].number, c.args[2].number
			return (start < 0) == (end < 0) && float64(end-start) < length
		}
		size := lists.Find(c.args, func(a *argument) bool { return a.role == "size" })
		return c.has("=MAXLEN") && size != nil && float64(size.number) <= length
	}
	return slices.ContainsFunc(u.requests, func(r *logged) bool { return slices.ContainsFunc(r.calls, trims) })
}
