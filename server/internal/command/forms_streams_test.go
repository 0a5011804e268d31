package command_test

import (
	"slices"

	"slotbench/internal/redis/resp"
)

// xForms holds the forms of the stream commands. Most IDs in them are small.
// The last ID of the stream x:late lies in the future. If a client
// adds an entry with the ID *, both servers therefore choose the same ID: the
// next one after the last.
var xForms = []form{
	{syntax: "XADD <stream> <newid> <pair>", weight: 8},
	{syntax: "XADD <stream> <newid> {<pair>}", weight: 4},
	{syntax: "XADD <stream> [NOMKSTREAM] [<trim>] <newid> <pair>", weight: 3},
	{syntax: "XADD <stream> <id> <pair>"},
	{syntax: "XADD <stream> <newid> <fieldvalues>"},
	{syntax: "XADD x:late 90000000000000-* <pair>", strict: true, weight: 2},
	{syntax: "XADD x:late NOMKSTREAM * <pair>", strict: true, weight: 2},
	{syntax: "XTRIM <stream> <trim>", weight: 2},
	{syntax: "XDEL <stream> {<id>}", weight: 3},
	{syntax: "XLEN <stream>"},
	{syntax: "XRANGE <stream> (- +|<leastid> <mostid>) [COUNT <count>]", weight: 2},
	{syntax: "XREVRANGE <stream> (+ -|<mostid> <leastid>) [COUNT <count>]", weight: 2},
	{syntax: "XSETID <stream> <id> [ENTRIESADDED <count>] [MAXDELETEDID <id>]"},
	{syntax: "XREAD [COUNT <count>] [BLOCK 1] STREAMS <stream> (<id>|$|<id>|>)", weight: 2},
	{syntax: "XREAD [COUNT <count>] STREAMS <stream> <stream> <id> <id>"},
	{syntax: "XREAD (NOACK|GROUP a b|BLOCK x|BLOCK -1|COUNT x|NOPE) STREAMS <stream> 0"},
	{syntax: "XREADGROUP GROUP <group> <consumer> [COUNT <count>] [BLOCK 1] [NOACK] STREAMS <stream> >", weight: 8},
	{syntax: "XREADGROUP GROUP <group> <consumer> [COUNT <count>] [NOACK] STREAMS <stream> (<id>|$)", weight: 2},
	{syntax: "XREADGROUP GROUP <group> <consumer> STREAMS <stream> <stream> (>|0) (>|<id>)"},
	{syntax: "XGROUP CREATE <stream> <group> (<id>|$|0|0) [MKSTREAM] [ENTRIESREAD <count>]", weight: 5},
	{syntax: "XGROUP SETID <stream> <group> (<id>|$|0|-|+) [ENTRIESREAD <count>]", weight: 2},
	{syntax: "XGROUP DESTROY <stream> <group>"},
	{syntax: "XGROUP CREATECONSUMER <stream> <group> <consumer>"},
	{syntax: "XGROUP DELCONSUMER <stream> <group> <consumer>"},
	{syntax: "XGROUP (CREATE|NOPE|DESTROY) [<stream>] [<group>]"},
	{syntax: "XACK <stream> <group> {<id>}", weight: 3},
	{syntax: "XPENDING <stream> <group>"},
	{syntax: "XPENDING <stream> <group> [IDLE <idletime>] <leastid> <mostid> <count> [<consumer>]", compare: idle(2), weight: 2},
	{syntax: "XCLAIM <stream> <group> <consumer> <idletime> {<id>} [IDLE <idletime>] [RETRYCOUNT <count>] [FORCE] [JUSTID] [LASTID <id>]", weight: 4},
	{syntax: "XAUTOCLAIM <stream> <group> <consumer> <idletime> <leastid> [COUNT <count>] [JUSTID]", weight: 3},
	{syntax: "XINFO STREAM <stream>"},
	{syntax: "XINFO STREAM <stream> (FULL|FULL|NOPE) [COUNT <count>]", compare: dated},
	{syntax: "XINFO GROUPS <stream>", weight: 2},
	{syntax: "XINFO CONSUMERS <stream> <group>", compare: idle(5)},
	{syntax: "DEL <stream>"},
}

func init() {
	pair := func(g *generator) []string { return append(member(g), text(g)...) }
	arguments["stream"] = func(g *generator) []string { return g.key("stream") }
	arguments["pair"], arguments["fieldvalues"] = pair, many(pair)
	arguments["newid"] = of("1-* 2-* 3-* 9-* 9-* 9-* 9-* 9-* 9-* 9-* 9-* 9-* 3-1 5 7-2 | 0-* 0-0 0-1 12-5 -1 + - x 1-x 18446744073709551616-1 01-1 1-+5 1--1 $ >")
	arguments["id"] = of("0 1-0 2-0 3-0 3-1 5-0 7-2 9-0 9-1 9-2 9-3 9-4 9-5 9-6 9-7 9-8 9-9 9-10 9-12 | 0-0 9 9-20 - + x 5-* 18446744073709551615-18446744073709551615 (1-0")
	arguments["leastid"] = of("- - 0 1 3-1 (3-1 5 9-2 (9-3 9-5 | (9 + ( x (18446744073709551615-18446744073709551615 (- 2-*")
	arguments["mostid"] = of("+ + 9 9-4 (9-5 9-9 7 | 3 - (0-0 (+ x")
	arguments["trim"] = func(g *generator) []string {
		words := []string{"MAXLEN"}
		bound := of("0 1 2 3 5 8 10 20 | -1 x")
		if g.chance(40) {
			words[0], bound = "MINID", arguments["id"]
		}
		if g.chance(50) {
			words = append(words, g.one("~", "~", "="))
		}
		words = append(words, bound(g)...)
		if g.chance(15) {
			words = append(words, "LIMIT", g.one("0", "1", "4", "10", "-1"))
		}
		return words
	}
	arguments["group"] = of("g1 g2 | none \x00")
	arguments["consumer"] = of("c1 c2 c3 | \x00 c4")
	arguments["idletime"] = of("0 0 0 7200000 3600000 | -1 x 9223372036854775807")
}

// dated is a comparison that requires equal replies, except that Unix times in
// milliseconds may differ by the tolerance.
func dated(d *differ, command []string, theirs, ours resp.Value) string {
	return exact(d, command, theirs, withEqualTimes(theirs, ours, func(at int, a, b int64) bool {
		const longAgo = 1_000_000_000_000 // all numbers above this one are timestamps
		return a > longAgo && b > longAgo
	}))
}

// idle returns a comparison that requires equal replies, with one exception:
// the numbers at the given index are durations, which may differ by the
// tolerance.
func idle(index int) comparison {
	return func(d *differ, command []string, theirs, ours resp.Value) string {
		return exact(d, command, theirs, withEqualTimes(theirs, ours, func(at int, a, b int64) bool { return at == index }))
	}
}

// withEqualTimes returns a copy of `ours` with matching times taken from
// `theirs`. Two integers are matching times if isTime accepts them and they
// differ by less than the tolerance.
func withEqualTimes(theirs, ours resp.Value, isTime func(at int, a, b int64) bool) resp.Value {
	ours.Elems = slices.Clone(ours.Elems)
	for i := range min(len(theirs.Elems), len(ours.Elems)) {
		a, _ := theirs.Elems[i].Int()
		b, _ := ours.Elems[i].Int()
		switch {
		case theirs.Elems[i].Kind != resp.Int || ours.Elems[i].Kind != resp.Int:
			ours.Elems[i] = withEqualTimes(theirs.Elems[i], ours.Elems[i], isTime)
		case isTime(i, a, b) && max(a-b, b-a) < tolerance.Milliseconds():
			ours.Elems[i] = theirs.Elems[i]
		}
	}
	return ours
}
