package command_test

// hashForms holds the forms of the hash commands. See the type form.
var hashForms = []form{
	{syntax: "HSET <hash> {<field> <value>}", weight: 4},
	{syntax: "HSET <hash> <pairs>"},
	{syntax: "HSET <hash> <field> <value> <field>"},
	{syntax: "HMSET <hash> {<field> <value>}"},
	{syntax: "HSETNX <hash> <field> <value>"},
	{syntax: "HGET <hash> <field>", weight: 2},
	{syntax: "HMGET <hash> {<field>}"},
	{syntax: "HDEL <hash> {<field>}", weight: 2},
	{syntax: "HLEN <hash>"},
	{syntax: "HSTRLEN <hash> <field>"},
	{syntax: "HEXISTS <hash> <field>"},
	{syntax: "HKEYS <hash>", compare: unordered},
	{syntax: "HVALS <hash>", compare: unordered},
	{syntax: "HGETALL <hash>", compare: pairwise},
	{syntax: "HINCRBY <hash> <field> <int>", weight: 2},
	{syntax: "HINCRBYFLOAT <hash> <field> <float>", weight: 2},
	{syntax: "HRANDFIELD <hash>", compare: random("HKEYS")},
	{syntax: "HRANDFIELD <hash> <some>", compare: random("HKEYS")},
	{syntax: "HRANDFIELD <hash> <some> WITHVALUES", compare: random("HGETALL")},
	{syntax: "HSCAN <hash> 0 [MATCH <pattern>] [COUNT <count>]", compare: scanned(2, 2)},
	{syntax: "HSCAN <hash> <int>", compare: scanned(2, 2)},
	{syntax: "DEL <hash>"},
}
