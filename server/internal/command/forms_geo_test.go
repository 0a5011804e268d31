package command_test

import "strings"

// places holds the coordinates that the differential test uses. There are only
// a few, so some distances are equal. For these places, both servers compute
// the same distances to the last digit. For other places, the last digits may
// differ, since the C library rounds some results differently.
var places = strings.Fields("0,0 13.361389,38.115556 15.087269,37.502669 -74.006,40.7128 151.2093,-33.8688 0.0001,0.0002 -0.1276,51.5072 " +
	"179.9999,-16.5 -179.9999,-16.5 -68.3,-54.8 25.47,66.5 15.6,78.2 166.67,-77.85 180,85.05112878 -180,-85.05112878 13.361389,38.115557")

func place(g *generator) []string {
	if g.chance(4) {
		return []string{g.one("181", "inf", "-180", "nan", "x", ""), g.one("86", "-85.05112878", "-inf", "0")}
	}
	return strings.Split(g.one(places...), ",")
}

// geoForms holds the forms of the geo commands.
var geoForms = []form{
	{syntax: "GEOADD <geo> {<place> <member>}", weight: 6},
	{syntax: "GEOADD <geo> <places>", weight: 2},
	{syntax: "GEOADD <geo> [NX|XX|NX XX] [CH] {<place> <member>}", weight: 2},
	{syntax: "GEODIST <geo> <member> <member> [<unit>]", weight: 2},
	{syntax: "GEOHASH <geo> {<member>}"},
	{syntax: "GEOPOS <geo> {<member>}"},
	{syntax: "GEOSEARCH <geo> (FROMLONLAT <place>|FROMMEMBER <member>) (BYRADIUS <length> <unit>|BYBOX <length> <length> <unit>) " +
		"[ASC|DESC] [COUNT <count>|COUNT <count> ANY|ANY] [WITHCOORD] [WITHDIST] [WITHHASH]", weight: 8},
	{syntax: "GEOSEARCH <geo> [FROMLONLAT <place>] [FROMMEMBER <member>] [BYRADIUS <length> <unit>] [BYBOX <length> <length> <unit>] [STOREDIST|STORE <geo>]"},
	{syntax: "GEOSEARCHSTORE <geo> <geo> (FROMLONLAT <place>|FROMMEMBER <member>) (BYRADIUS <length> <unit>|BYBOX <length> <length> <unit>) " +
		"[ASC|DESC] [COUNT <count>|COUNT <count> ANY] [STOREDIST|WITHDIST]", weight: 2},
	{syntax: "GEORADIUS <geo> <place> <length> <unit> [WITHCOORD] [WITHDIST] [WITHHASH] [COUNT <count>|COUNT <count> ANY] [ASC|DESC]", weight: 2},
	{syntax: "GEORADIUS <geo> <place> <length> <unit> [COUNT <count>] [STORE <geo>] [STOREDIST <geo>]"},
	{syntax: "GEORADIUS_RO <geo> <place> <length> <unit> [WITHDIST] [COUNT <count>] [ASC|DESC] [STORE <geo>]"},
	{syntax: "GEORADIUSBYMEMBER <geo> <member> <length> <unit> [WITHCOORD] [WITHDIST] [COUNT <count>] [ASC|DESC] [STORE <geo>|STOREDIST <geo>]", weight: 2},
	{syntax: "GEORADIUSBYMEMBER_RO <geo> <member> <length> <unit> [WITHDIST] [COUNT <count> ANY] [ASC|DESC]"},
	{syntax: "ZRANGE <geo> 0 -1 WITHSCORES"},
	{syntax: "ZADD <geo> <score> <member>"},
	{syntax: "ZREM <geo> {<member>}"},
	{syntax: "GEOPOS <zset> {<member>}"},
	{syntax: "DEL <geo>"},
}

// hyperLogLogForms holds the forms of the HyperLogLog commands.
var hyperLogLogForms = []form{
	{syntax: "PFADD <sketch> {<value>}", weight: 4},
	{syntax: "PFADD <sketch> <values>", weight: 3},
	{syntax: "PFADD <sketch>"},
	{syntax: "PFCOUNT <sketch>", weight: 3},
	{syntax: "PFCOUNT {<sketch>}"},
	{syntax: "PFMERGE <sketch> {<sketch>}", weight: 2},
	{syntax: "PFMERGE <sketch>"},
	{syntax: "PFDEBUG (ENCODING|DECODE|DECODE|TODENSE|GETREG|nope) <sketch>"},
	{syntax: "GET <sketch>", weight: 2},
	{syntax: "SETRANGE <sketch> <sketchbyte> <value>"},
	{syntax: "APPEND <sketch> <value>"},
	{syntax: "COPY <sketch> <sketch> REPLACE"},
	{syntax: "DEL <sketch>", weight: 2},
}
