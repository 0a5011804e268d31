package command

import (
	"strconv"
	"strings"

	"slotbench/internal/redis/geo"
)

// geoCommands returns the geo commands. They store places as members of a
// sorted set, with the coordinates encoded in the score. geo_search.go contains
// the searches.
func geoCommands() []Command {
	read := func(name string, arity int, run func(*Context)) Command {
		return Command{Name: name, Arity: arity, Flags: ReadOnly, First: 1, KeySpec: "RO ACCESS", Run: run}
	}
	storing := func(name string, arity int, kind geoKind) Command {
		return Command{Name: name, Arity: arity, Flags: Write | DenyOOM | MovableKeys, First: 1, KeySpec: "RO ACCESS|OW UPDATE", Keys: radiusKeys,
			Run: func(c *Context) { c.geoSearch(kind) }}
	}
	replying := func(name string, arity int, kind geoKind) Command {
		return read(name, arity, func(c *Context) { c.geoSearch(kind) })
	}
	return []Command{
		{Name: "geoadd", Arity: -5, Flags: Write | DenyOOM, First: 1, KeySpec: "RW UPDATE", Run: geoAdd},
		read("geodist", -4, geoDist), read("geohash", -2, geoHash), read("geopos", -2, geoPos),
		replying("geosearch", -7, searchArea),
		{Name: "geosearchstore", Arity: -8, Flags: Write | DenyOOM, First: 1, Last: 2, KeySpec: "OW UPDATE|RO ACCESS", Run: func(c *Context) { c.geoSearch(storeArea) }},
		storing("georadius", -6, aroundPlace), storing("georadiusbymember", -5, aroundMember),
		replying("georadius_ro", -6, aroundPlace), replying("georadiusbymember_ro", -5, aroundMember),
	}
}

// placeArgs parses two arguments: a longitude and a latitude. If ok is false,
// placeArgs has replied with an error.
func (c *Context) placeArgs(at int) (p geo.Place, ok bool) {
	x, okX := parseScore(c.Args[at])
	y, okY := parseScore(c.Args[at+1])
	if !okX || !okY {
		c.Error(errNotFloat)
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
func (c *Context) unitArg(at int) (metres float64, ok bool) {
	unit, ok := c.wordArg(at, "ERR unsupported unit provided. please use M, KM, FT, MI", "m", "km", "ft", "mi")
	if !ok {
		return 0, false
	}
	return [...]float64{1, 1000, 0.3048, 1609.34}[unit], true
}

func geoAdd(c *Context) {
	var o addOptions
	places := 2
	options := []option{{"nx", &o.onlyNew}, {"xx", &o.onlyOld}, {"ch", &o.countChanged}}
	for places < len(c.Args) && setOption(c.Args[places], options...) {
		places++
	}
	if n := len(c.Args) - places; n == 0 || n%3 != 0 || o.onlyNew && o.onlyOld {
		c.Error(errSyntax)
		return
	}
	for at := places; at < len(c.Args); at += 3 {
		if _, ok := c.placeArgs(at); !ok {
			return
		}
	}
	z, ok := c.zset(c.Args[1])
	if !ok {
		return
	}
	var counts additions
	for at := places; at < len(c.Args); at += 3 {
		p, _ := c.placeArgs(at)
		became, _ := c.addMember(&z, o, p.Score(), c.Args[at+2])
		counts[became]++
	}
	c.replyAdditions(&z, o, &counts, 0)
}

func geoDist(c *Context) {
	unit := 1.0
	switch {
	case len(c.Args) > 5:
		c.Error(errSyntax)
		return
	case len(c.Args) == 5:
		var ok bool
		if unit, ok = c.unitArg(4); !ok {
			return
		}
	}
	z, ok := c.zset(c.Args[1])
	if !ok {
		return
	}
	a, hasA := z.score(c.Args[2])
	b, hasB := z.score(c.Args[3])
	if !hasA || !hasB {
		c.Null()
		return
	}
	c.distance(geo.Distance(geo.Of(a), geo.Of(b)) / unit)
}

func geoHash(c *Context) {
	c.eachPlace(c.Null, func(p geo.Place) { c.Bulk(p.AppendGeohash(c.scratch[:0])) })
}

func geoPos(c *Context) { c.eachPlace(c.NullArray, c.place) }

// eachPlace replies with an array that has one element for each member named in
// the arguments. It calls reply if the member is in the sorted set, and calls
// missing otherwise.
func (c *Context) eachPlace(missing func(), reply func(geo.Place)) {
	z, ok := c.zset(c.Args[1])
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

// place replies with the longitude and the latitude of a place.
func (c *Context) place(p geo.Place) {
	c.Array(2)
	c.doubleText(geo.AppendDegrees(c.scratch[:0], p.Longitude))
	c.doubleText(geo.AppendDegrees(c.scratch[:0], p.Latitude))
}

// distance writes a distance with four decimals to the reply.
func (c *Context) distance(d float64) { c.Bulk(geo.AppendLength(c.scratch[:0], d)) }
