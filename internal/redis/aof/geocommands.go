package aof

import (
	"slices"
	"strings"

	"slotbench/internal/redis/geo"
	"slotbench/internal/redis/rdb"
)

var geoCommands = map[string]handler{
	"GEOADD":            {5, (*Keyspace).addPlaces},
	"GEOSEARCHSTORE":    {8, (*Keyspace).storeNear},
	"GEORADIUS":         {6, (*Keyspace).storeRadius},
	"GEORADIUSBYMEMBER": {5, (*Keyspace).storeRadius},
}

// addPlaces applies GEOADD key [NX|XX] [CH] longitude latitude member …
func (s *Keyspace) addPlaces(c *Command) {
	flags, from := c.flags(2, "NX XX CH")
	for i := from; i+2 < len(c.Args); i += 3 {
		z := s.existing(c.Args[1], rdb.SortedSet)
		there := z != nil && z.contains(c.Args[i+2])
		if flags["NX"] && there || flags["XX"] && !there {
			continue
		}
		s.setScore(c.Args[1], c.Args[i+2], geo.Place{Longitude: score(c.Args[i]), Latitude: score(c.Args[i+1])}.Score(), false)
	}
}

var unitMetres = map[string]float64{"m": 1, "km": 1000, "ft": 0.3048, "mi": 1609.34}

// geoQuery holds the arguments of a search for places.
type geoQuery struct {
	area      geo.Area
	count     int  // maximum number of results; 0 means all
	any       bool // whether the results may be any places in the area, not only the nearest
	distances bool // whether the result has distances as scores
}

// storeNear applies GEOSEARCHSTORE destination source FROMMEMBER|FROMLONLAT …
// BYRADIUS|BYBOX … [COUNT count [ANY]] [STOREDIST].
func (s *Keyspace) storeNear(c *Command) {
	n, known := geoQuery{}, false
	for i := 3; i+1 < len(c.Args); i++ {
		switch {
		case c.is(i, "FROMMEMBER"):
			n.area.Centre, known = s.placeOfMember(c.Args[2], c.Args[i+1])
			i++
		case c.is(i, "FROMLONLAT") && i+2 < len(c.Args):
			n.area.Centre, known = geo.Place{Longitude: score(c.Args[i+1]), Latitude: score(c.Args[i+2])}, true
			i += 2
		case c.is(i, "BYRADIUS") && i+2 < len(c.Args):
			n.area.Unit = unitMetres[strings.ToLower(string(c.Args[i+2]))]
			n.area.Radius = score(c.Args[i+1])
			i += 2
		case c.is(i, "BYBOX") && i+3 < len(c.Args):
			n.area.Unit = unitMetres[strings.ToLower(string(c.Args[i+3]))]
			n.area.Box, n.area.Width, n.area.Height = true, score(c.Args[i+1]), score(c.Args[i+2])
			i += 3
		case c.is(i, "COUNT"):
			n.count = c.number(i+1, 0)
			i++
		}
	}
	n.any, n.distances = c.option(3, "ANY") > 0, c.option(3, "STOREDIST") > 0
	s.storePlaces(c.Args[2], c.Args[1], &n, known)
}

// storeRadius applies GEORADIUS key longitude latitude radius unit …
// STORE|STOREDIST destination. It also applies GEORADIUSBYMEMBER, which has a
// member in place of the coordinates.
func (s *Keyspace) storeRadius(c *Command) {
	var n geoQuery
	known, at := true, 4
	if c.is(0, "GEORADIUSBYMEMBER") {
		n.area.Centre, known = s.placeOfMember(c.Args[1], c.Args[2])
		at = 3
	} else {
		n.area.Centre = geo.Place{Longitude: score(c.Args[2]), Latitude: score(c.Args[3])}
	}
	n.area.Unit = unitMetres[strings.ToLower(string(c.Args[at+1]))]
	n.area.Radius = score(c.Args[at])
	if i := c.option(at+2, "COUNT"); i > 0 {
		n.count = c.number(i+1, 0)
	}
	n.any = c.option(at+2, "ANY") > 0
	for _, word := range []string{"STORE", "STOREDIST"} {
		if i := c.option(at+2, word); i > 0 && i+1 < len(c.Args) {
			n.distances = word == "STOREDIST"
			s.storePlaces(c.Args[1], c.Args[i+1], &n, known)
		}
	}
}

func (s *Keyspace) placeOfMember(name, member []byte) (p geo.Place, known bool) {
	score, known := s.collection(name).members[string(member)]
	return geo.Of(score), known
}

// storePlaces copies the source key's places that lie within the search area to
// the destination key. If the places or the distances are unknown, it only
// records how many places there can be.
func (s *Keyspace) storePlaces(source, to []byte, n *geoQuery, known bool) {
	all := s.collection(source)
	known = known && n.area.Unit > 0 && n.area.Centre.Valid()
	if all.maxLen > 0 && (!known || all.members == nil || n.any) {
		s.store(to, rdb.SortedSet, &collection{maxLen: all.maxLen, textBytes: all.textBytes, texts: true})
		return
	}
	var near []scored
	var search *geo.Search
	if known { // without a known area, the source has no members
		search = geo.NewSearch(n.area)
	}
	for member, score := range all.members {
		if hit, inside := search.Within(score); inside {
			near = append(near, scored{search.Metres(hit), member})
		}
	}
	if n.count > 0 && n.count < len(near) {
		slices.SortFunc(near, compareScored)
		near = near[:n.count]
	}
	result := newCollection(rdb.SortedSet)
	for _, m := range near {
		score := all.members[m.member]
		if n.distances {
			score = m.score / n.area.Unit
		}
		s.addMember(result, []byte(m.member), score)
	}
	s.store(to, rdb.SortedSet, result)
}
