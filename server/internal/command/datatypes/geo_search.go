package datatypes

import (
	"slotbench/internal/redis/geo"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/value"
)

// geoKind is the form in which a command describes the area of its search.
type geoKind uint8

const (
	aroundPlace  geoKind = iota // GEORADIUS key longitude latitude radius unit
	aroundMember                // GEORADIUSBYMEMBER key member radius unit
	searchArea                  // GEOSEARCH key options
	storeArea                   // GEOSEARCHSTORE destination key options
)

// radiusKeys returns the positions of the keys in the arguments of GEORADIUS:
// the source, and the destination after STORE or STOREDIST. If there are
// several destinations, only the last one counts.
func radiusKeys(positions []int, args [][]byte) ([]int, bool) {
	stored := 0
	for at := 5; at+1 < len(args); at++ {
		if handler.WordIndex(args[at], "store", "storedist") >= 0 {
			at++
			stored = at
		}
	}
	return sourceAndDestination(positions, stored), true
}

// geoQuery holds the arguments of a search for places.
type geoQuery struct {
	source          zset
	area            geo.Area
	search          *geo.Search
	centre, shape   string // names of the options that describe the centre and the shape; "": not given yet
	count           int64  // largest number of results; 0: no limit
	any             bool   // end the search as soon as it has found count places
	sorted, farther bool   // sort the results by distance; farther: the farthest comes first

	withPlace, withDistance, withScore bool

	store     []byte // key that receives the results; nil: reply with them
	distances bool   // store distances as the scores
}

// source returns the position of the source key among the arguments.
func (kind geoKind) source() int { return 1 + handler.BoolToInt(kind == storeArea) }

// parseSearch parses all arguments after the source key into q. If ok is false,
// parseSearch has replied with an error.
func parseSearch(c *handler.Call, q *geoQuery, kind geoKind) (ok bool) {
	options := kind.source() + 1
	switch kind {
	case aroundPlace:
		options = 6
		if q.area.Centre, ok = placeArgs(c, 2); !ok || !radiusArgs(c, &q.area, 4) {
			return false
		}
	case aroundMember:
		options = 5
		if q.source.exists() && !(centreArg(c, q, 2) && radiusArgs(c, &q.area, 3)) {
			return false
		}
	case storeArea:
		q.store = c.Args[1]
	case searchArea:
	}
	for at := options; at < len(c.Args); at++ {
		used, ok := geoOption(c, q, kind, at)
		if !ok {
			return false
		}
		at += used
	}
	return geoOptionsValid(c, q, kind)
}

// geoOption parses the option at position `at`, and returns how many arguments
// the option takes. If ok is false, geoOption has replied with an error.
func geoOption(c *handler.Call, q *geoQuery, kind geoKind, at int) (used int, ok bool) {
	left := len(c.Args) - at - 1
	// The function once reports whether the option at this position is `name`,
	// with enough arguments. The centre and the shape can each be given by one
	// of two options. It returns false if the other option has already set
	// *part.
	once := func(part *string, name string, arguments int) bool {
		if kind < searchArea || left < arguments || !handler.IsWord(c.Args[at], name) || *part != "" && *part != name {
			return false
		}
		*part = name
		return true
	}
	switch word := c.Args[at]; {
	case handler.IsWord(word, "withdist"):
		q.withDistance = true
	case handler.IsWord(word, "withhash"):
		q.withScore = true
	case handler.IsWord(word, "withcoord"):
		q.withPlace = true
	case handler.IsWord(word, "any"):
		q.any = true
	case handler.IsWord(word, "asc"):
		q.sorted, q.farther = true, false
	case handler.IsWord(word, "desc"):
		q.sorted, q.farther = true, true
	case handler.IsWord(word, "count") && left >= 1:
		q.count, ok = c.IntBetween(at+1, 1, handler.NoLimit, "ERR COUNT must be > 0")
		return 1, ok
	case kind < searchArea && c.Host.Writes() && left >= 1 && handler.WordIndex(word, "store", "storedist") >= 0:
		q.store, q.distances = c.Args[at+1], handler.IsWord(word, "storedist")
		return 1, true
	case kind == storeArea && handler.IsWord(word, "storedist"):
		q.distances = true
	case once(&q.centre, "frommember", 1):
		return 1, !q.source.exists() || centreArg(c, q, at+1)
	case once(&q.centre, "fromlonlat", 2):
		q.area.Centre, ok = placeArgs(c, at+1)
		return 2, ok
	case once(&q.shape, "byradius", 2):
		return 2, radiusArgs(c, &q.area, at+1)
	case once(&q.shape, "bybox", 3):
		q.area.Box = true
		return 3, boxArgs(c, &q.area, at+1)
	default:
		c.Error(handler.ErrSyntax)
		return 0, false
	}
	return 0, true
}

// geoOptionsValid reports whether the options may be combined. If not, it has
// replied with an error.
func geoOptionsValid(c *handler.Call, q *geoQuery, kind geoKind) bool {
	const exactlyOne = "ERR exactly one of %s can be specified for %s"
	switch {
	case q.store != nil && (q.withPlace || q.withDistance || q.withScore):
		name := "STORE option in GEORADIUS"
		if kind == storeArea {
			name = "GEOSEARCHSTORE"
		}
		c.Errorf("ERR %s is not compatible with WITHDIST, WITHHASH and WITHCOORD options", name)
	case kind >= searchArea && q.centre == "":
		c.Errorf(exactlyOne, "FROMMEMBER or FROMLONLAT", c.Args[0])
	case kind >= searchArea && q.shape == "":
		c.Errorf(exactlyOne, "BYRADIUS and BYBOX", c.Args[0])
	case q.any && q.count == 0:
		c.Error("ERR the ANY argument requires COUNT argument")
	default:
		return true
	}
	return false
}

// centreArg sets the centre to the place of the member named at position `at`.
// If it returns false, it has replied with an error.
func centreArg(c *handler.Call, q *geoQuery, at int) bool {
	score, found := q.source.score(c.Args[at])
	if !found {
		c.Error("ERR could not decode requested zset member")
		return false
	}
	q.area.Centre = geo.Of(score)
	return true
}

// lengthArg parses a length. `what` is the name of the length in the error
// message. If ok is false, lengthArg has replied with an error.
func lengthArg(c *handler.Call, at int, what string) (length float64, ok bool) {
	if length, ok = parseScore(c.Args[at]); !ok {
		c.Error("ERR need numeric " + what)
	}
	return length, ok
}

func radiusArgs(c *handler.Call, a *geo.Area, at int) (ok bool) {
	if a.Radius, ok = lengthArg(c, at, "radius"); !ok {
		return false
	}
	if a.Radius < 0 {
		c.Error("ERR radius cannot be negative")
		return false
	}
	a.Unit, ok = unitArg(c, at+1)
	return ok
}

func boxArgs(c *handler.Call, a *geo.Area, at int) (ok bool) {
	if a.Width, ok = lengthArg(c, at, "width"); !ok {
		return false
	}
	if a.Height, ok = lengthArg(c, at+1, "height"); !ok {
		return false
	}
	if a.Width < 0 || a.Height < 0 {
		c.Error("ERR height or width cannot be negative")
		return false
	}
	a.Unit, ok = unitArg(c, at+2)
	return ok
}

// geoResult is a place that a search has found.
type geoResult struct {
	ref uint32 // the member, as zset.member expects it
	geo.Hit
}

// fewPlaces is the initial capacity of the slice that find returns.
const fewPlaces = 16

// find returns the places in the area, in the same order as Redis.
func (q *geoQuery) find() (all []geoResult) {
	for _, scores := range q.area.Ranges() {
		q.source.eachFromScore(scores.Min, func(ref uint32, score float64) bool {
			if score >= scores.Max {
				return false
			}
			if hit, inside := q.search.Within(score); inside {
				if all == nil {
					all = make([]geoResult, 0, fewPlaces)
				}
				all = append(all, geoResult{ref, hit})
			}
			return !q.enough(all)
		})
		if q.enough(all) {
			break
		}
	}
	return all
}

// enough reports whether the search may end early: the option ANY is given, and
// COUNT places have been found.
func (q *geoQuery) enough(all []geoResult) bool {
	return q.any && len(all) > 0 && int64(len(all)) >= q.count
}

func geoSearch(c *handler.Call, kind geoKind) {
	source, ok := lookupSortedSet(c, c.Args[kind.source()])
	q := geoQuery{source: source}
	if !ok || !parseSearch(c, &q, kind) {
		return
	}
	var all []geoResult
	if q.source.exists() {
		q.search = geo.NewSearch(q.area)
		all = q.find()
	}
	n := len(all)
	if q.count > 0 {
		n = int(min(q.count, int64(n)))
	}
	if q.sorted || q.count > 0 && !q.any {
		sortByDistance(q.search, all, n, q.farther)
	}
	if q.store != nil {
		storePlaces(c, &q, all[:n])
		return
	}
	c.Array(n)
	for i := range all[:n] {
		foundPlace(c, &q, &all[i])
	}
}

// foundPlace replies with a place, and with the details that the options
// request.
func foundPlace(c *handler.Call, q *geoQuery, f *geoResult) {
	if details := handler.BoolToInt(q.withDistance) + handler.BoolToInt(q.withScore) + handler.BoolToInt(q.withPlace); details > 0 {
		c.Array(1 + details)
	}
	var scratch [20]byte
	c.Bulk(q.source.member(f.ref, scratch[:]))
	if q.withDistance {
		replyDistance(c, q.search.Metres(f.Hit)/q.area.Unit)
	}
	if q.withScore {
		c.Int(int64(f.Score))
	}
	if q.withPlace {
		replyPlace(c, geo.Of(f.Score))
	}
}

func storePlaces(c *handler.Call, q *geoQuery, all []geoResult) {
	result := value.NewSortedSet()
	var scratch [20]byte
	for _, f := range all {
		score := f.Score
		if q.distances {
			score = q.search.Metres(f.Hit) / q.area.Unit
		}
		result.Put(q.source.member(f.ref, scratch[:]), score)
	}
	storeSortedSet(c, q.store, result)
}

// placeSteps is the work for each place that a search examines, in the unit of
// WorkRows.
const placeSteps = 6

// examinedPlaces returns a function for WorkRows. The function counts the
// places that a search will examine. If the sorted set is small, it simply
// returns the set's size.
func examinedPlaces(kind geoKind) func(*handler.Call) int {
	return func(c *handler.Call) (n int) {
		e := c.Peek(kind.source())
		if n = handler.Elements(e); e.Object == nil || n < handler.LoopWork/placeSteps {
			return n
		}
		n = 0
		c.WithoutReply(func() {
			q := geoQuery{source: zsetOf(e)}
			if !parseSearch(c, &q, kind) {
				return
			}
			for _, scores := range q.area.Ranges() {
				n += q.source.scoreSpan(&scoreRange{min: scores.Min, max: scores.Max, maxOpen: true}).n
			}
		})
		return n
	}
}
