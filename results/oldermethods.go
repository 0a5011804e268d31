package results

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/notice"
)

// Schema 1 has no Methods. This file derives them from the marks that later releases added to their
// records. A record without a mark gets a lower number only if that has changed its figures. The
// numbers here are final: they do not follow CurrentMethods.

// migrationMarks holds the marks of a migration in schema 1.
type migrationMarks struct {
	WithRedirected bool `json:"with_redirected"` // no request that it redirected counts as outside it
	WithoutLater   bool `json:"without_later"`   // those due after its end do not count as in it either
}

// The numbers of MethodSkew and MethodKeySkew in schema 1.
const (
	skewOfPrefix = iota + 1
	skewOfDatabases
	skewAcrossJoin
	skewAcrossEvent
	skewOfSlotMap
)

var skewFaults = map[int]string{
	skewOfPrefix:    "moved keys without a hash tag to other slots with its prefix",
	skewOfDatabases: "moved the keys of further databases to other slots",
	skewAcrossJoin:  "blended the skews before and after a node joined",
	skewAcrossEvent: "blended the skews before and after a migration or an outage",
}

// faults says what each outdated number of a method did.
var faults = map[Method]map[int]string{
	MethodMoveStart: {1: "counted requests from before the first slot opened"},
	MethodDuring:    {1: "counted requests that were redirected after the migration"},
	MethodRedirects: {1: "did not count all redirects of a move with it"},
	MethodBytes:     {1: "took memory for the moved bytes"},
	MethodSkew:      skewFaults,
	MethodKeySkew:   skewFaults,
}

func fault(method Method, number int) string {
	return cmp.Or(faults[method][number], "measured it in another way")
}

// WhyOutdated says what a method did before it was changed, or returns "" if it is not outdated.
func (m Methods) WhyOutdated(method Method) string {
	if !m.Outdated(method) {
		return ""
	}
	return "an older loadgen " + fault(method, m[method])
}

// WhyDiffer says how a method differs between two runs, or returns "" if it does not.
func (m Methods) WhyDiffer(other Methods, method Method) string {
	if !m.Differ(other, method) {
		return ""
	}
	return "different versions of loadgen, the older of which " + fault(method, min(m[method], other[method]))
}

func (r *Record) deriveMethods(old *schema1) {
	r.Methods = Methods{
		MethodMover: 6, MethodMoveStart: 2, MethodMoveEnd: 2, MethodDuring: 2, MethodRedirects: 2, MethodBytes: 2,
		MethodSkew: skewOfSlotMap, MethodKeySkew: skewOfSlotMap,
	}
	r.deriveMover()
	if len(r.Migrations) > 0 {
		r.deriveRequestMethods(old.Migrations)
	}
	if old.Skew.Method != "" { // the following methods had changed by then
		return
	}
	r.deriveSkewMethods()
	if r.Outside == nil && slices.ContainsFunc(r.Migrations, func(m Migration) bool { return m.Slots > 0 }) {
		r.Methods[MethodMoveStart] = 1
	}
	if len(r.Migrations) > 0 && !slices.ContainsFunc(r.Migrations, func(m Migration) bool { return m.BytesMethod != "" }) {
		r.Methods[MethodBytes] = 1
	}
}

// deriveMover numbers the movers: one without a name, "groups", "groups-2", and so on.
func (r *Record) deriveMover() {
	for i := range r.Migrations {
		m := &r.Migrations[i]
		if m.Batch == 0 {
			continue
		}
		m.Mover = cmp.Or(m.Mover, "older")
		name, _, _ := strings.Cut(m.Mover, ",")
		number, _ := strconv.Atoi(strings.TrimPrefix(name, "groups-"))
		if name == "groups" {
			number = 1
		}
		r.Methods[MethodMover] = number
	}
}

// deriveRequestMethods sets the methods that decide which requests belong to a migration. If a record lacks
// their marks, but no request was affected, its figures are those of either number, and it gets none.
func (r *Record) deriveRequestMethods(marks []migrationMarks) {
	if !slices.ContainsFunc(marks, func(m migrationMarks) bool { return m.WithRedirected }) {
		delete(r.Methods, MethodRedirects)
		if slices.ContainsFunc(r.Migrations, func(m Migration) bool { return m.Redirects != nil && m.Redirects.Moved > 0 }) {
			r.Methods[MethodRedirects] = 1
		}
	}
	if !slices.ContainsFunc(marks, func(m migrationMarks) bool { return m.WithoutLater }) {
		r.Methods[MethodMoveEnd] = 1 // its event may include the checks after it
		delete(r.Methods, MethodDuring)
		if slices.ContainsFunc(r.Events, r.isDiluted) {
			r.Methods[MethodDuring] = 1
		}
	}
}

// dilutedSamples is the number of response times for each request of a migration from which an
// older record does not compare. Its p99 is then a p98.75 at best.
const dilutedSamples = 1.25

// isDiluted reports whether an event is a migration with clearly more response times than requests were due in it.
func (r *Record) isDiluted(e Event) bool {
	return r.MigrationOf(e) != nil && e.During != nil && float64(e.During.Samples) > dilutedSamples*float64(e.During.Requests)
}

// deriveSkewMethods sets the methods of a record whose skew counts the replies of each node.
func (r *Record) deriveSkewMethods() {
	mergedDatabases := slices.ContainsFunc(r.Notices, func(n notice.Notice) bool { return n.Code == "trace_altered" && n.Subject == "databases" })
	switch {
	case r.Config.KeyShift() != 0:
		r.Methods[MethodKeySkew] = skewOfPrefix
	case r.NodesAtStart() < len(r.Nodes):
		r.Methods[MethodKeySkew] = skewAcrossJoin
	case mergedDatabases:
		r.Methods[MethodKeySkew] = skewOfDatabases
	}
	r.Methods[MethodSkew] = r.Methods[MethodKeySkew]
	hadOutage := slices.ContainsFunc(r.Events, func(e Event) bool { return e.Outage != nil })
	if r.Methods[MethodSkew] != skewOfPrefix && (len(r.Migrations) > 0 || hadOutage) {
		r.Methods[MethodSkew] = skewAcrossEvent
	}
}
