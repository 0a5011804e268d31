package datatypes

import (
	"strconv"
	"strings"

	"slotbench/internal/redis/geo"
	"slotbench/server/internal/command/handler"
)

// geoCommands returns the geo commands. They store places as members of a
// sorted set, with the coordinates encoded in the score. geo_search.go contains
// the searches.
func geoCommands() []handler.Command {
	read := func(name string, arity int, run func(*handler.Call)) handler.Command {
		return handler.Command{Name: name, Arity: arity, Flags: readOnly, First: 1, KeySpec: "RO ACCESS", Run: run}
	}
	storing := func(name string, arity int, kind geoKind) handler.Command {
		return handler.Command{Name: name, Arity: arity, Flags: write | denyOOM | movableKeys, First: 1, KeySpec: "RO ACCESS|OW UPDATE", Keys: radiusKeys,
			Run: func(c *handler.Call) { geoSearch(c, kind) }}
	}
	replying := func(name string, arity int, kind geoKind) handler.Command {
		return read(name, arity, func(c *handler.Call) { geoSearch(c, kind) })
	}
	return []handler.Command{
		{Name: "geoadd", Arity: -5, Flags: write | denyOOM, First: 1, KeySpec: "RW UPDATE", Run: geoAdd},
		read("geodist", -4, geoDist), read("geohash", -2, geoHash), read("geopos", -2, geoPos),
		replying("geosearch", -7, searchArea),
		{Name: "geosearchstore", Arity: -8, Flags: write | denyOOM, First: 1, Last: 2, KeySpec: "OW UPDATE|RO ACCESS",
			Run: func(c *handler.Call) { geoSearch(c, storeArea) }},
		storing("georadius", -6, aroundPlace), storing("georadiusbymember", -5, aroundMember),
		replying("georadius_ro", -6, aroundPlace), replying("georadiusbymember_ro", -5, aroundMember),
	}
}

// placeArgs parses two arguments: a longitude and a latitude. If ok is false,
// placeArgs has replied with an error.
func placeArgs(c *handler.Call, at int) (p geo.Place, ok bool) {
	x, okX := parseScore(c.Args[at])
	y, okY := parseScore(c.Args[at+1])
	if !okX || !okY {
		c.Error(handler.ErrNotFloat)
		return p, false
	}
	if p = (geo.Place{Longitude: x, Latitude: y}); !p.Valid() {
		c.Errorf("ERR invalid longitude,latitude pair %s,%s", sixDecimals(x), sixDecimals(y))
		return p, false
	}
	return p, true
}

// sixDecimals formats a number as C does with %f. Unlike Go, C writes an
// infinity as "inf" or "-inf".
func sixDecimals(f float64) string {
	return strings.ToLower(strings.TrimPrefix(strconv.FormatFloat(f, 'f', 6, 64), "+"))
}

// unitArg parses a unit such as km, and returns its length in metres. If ok is
// false, unitArg has replied with an error.
func unitArg(c *handler.Call, at int) (metres float64, ok bool) {
	unit, ok := c.WordArg(at, "ERR unsupported unit provided. please use M, KM, FT, MI", "m", "km", "ft", "mi")
	if !ok {
		return 0, false
	}
	return [...]float64{1, 1000, 0.3048, 1609.34}[unit], true
}

func geoAdd(c *handler.Call) {
	var o addOptions
	places := 2
	options := []handler.Option{{Word: "nx", On: &o.onlyNew}, {Word: "xx", On: &o.onlyOld}, {Word: "ch", On: &o.countChanged}}
	for places < len(c.Args) && handler.SetOption(c.Args[places], options...) {
		places++
	}
	if n := len(c.Args) - places; n == 0 || n%3 != 0 || o.onlyNew && o.onlyOld {
		c.Error(handler.ErrSyntax)
		return
	}
	for at := places; at < len(c.Args); at += 3 {
		if _, ok := placeArgs(c, at); !ok {
			return
		}
	}
	z, ok := lookupSortedSet(c, c.Args[1])
	if !ok {
		return
	}
	var counts additions
	for at := places; at < len(c.Args); at += 3 {
		p, _ := placeArgs(c, at)
		became, _ := addMember(c, &z, o, p.Score(), c.Args[at+2])
		counts[became]++
	}
	replyAdditions(c, &z, o, &counts, 0)
}

func geoDist(c *handler.Call) {
	unit := 1.0
	switch {
	case len(c.Args) > 5:
		c.Error(handler.ErrSyntax)
		return
	case len(c.Args) == 5:
		var ok bool
		if unit, ok = unitArg(c, 4); !ok {
			return
		}
	}
	z, ok := lookupSortedSet(c, c.Args[1])
	if !ok {
		return
	}
	a, hasA := z.score(c.Args[2])
	b, hasB := z.score(c.Args[3])
	if !hasA || !hasB {
		c.Null()
		return
	}
	replyDistance(c, geo.Distance(geo.Of(a), geo.Of(b))/unit)
}

func geoHash(c *handler.Call) {
	eachPlace(c, c.Null, func(p geo.Place) { c.Bulk(p.AppendGeohash(c.Scratch[:0])) })
}

func geoPos(c *handler.Call) {
	eachPlace(c, c.NullArray, func(p geo.Place) { replyPlace(c, p) })
}

// eachPlace replies with an array that has one element for each member named in
// the arguments. It calls reply if the member is in the sorted set, and calls
// missing otherwise.
func eachPlace(c *handler.Call, missing func(), reply func(geo.Place)) {
	z, ok := lookupSortedSet(c, c.Args[1])
	if !ok {
		return
	}
	c.Array(len(c.Args) - 2)
	for _, member := range c.Args[2:] {
		if score, found := z.score(member); found {
			reply(geo.Of(score))
		} else {
			missing()
		}
	}
}

// replyPlace replies with the longitude and the latitude of a place.
func replyPlace(c *handler.Call, p geo.Place) {
	c.Array(2)
	c.DoubleText(geo.AppendDegrees(c.Scratch[:0], p.Longitude))
	c.DoubleText(geo.AppendDegrees(c.Scratch[:0], p.Latitude))
}

// replyDistance writes a distance with four decimals to the reply.
func replyDistance(c *handler.Call, d float64) { c.Bulk(geo.AppendLength(c.Scratch[:0], d)) }
