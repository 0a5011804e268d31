package workloads

import (
	"strings"

	"github.com/goccy/go-yaml/ast"
)

// smallFile is a complete workload file.
const smallFile = `name: shop
keys: 100k
popularity: {kind: zipf, exponent: 0.99}
families:
  - {name: user, key: "user:%d", value_size: 100-300, ttl: 30m}
  - {name: board, key: leaderboard, type: zset, elements: 1000}
operations:
  - {command: GET, weight: 8, families: [user]}
  - {command: SET, weight: 1, families: [user]}
  - {command: ZINCRBY, weight: 1}`

// commandsFile is a complete workload file with command lines.
const commandsFile = `name: visits
keys: 100k
commands:
  send:
    - {command: "HINCRBY user:{n} visits 1", weight: 1}
preload:
  - send: [{command: "HSET user:{n} visits 0"}]`

// furtherFields holds examples of the fields with a structure that both files lack.
var furtherFields = map[string]string{
	"run":    "run: {connections: 50, rate: 10k, duration: 30s}",
	"events": "events:\n  - at=5s kill node=1 for=2s",
}

// exampleFor returns a valid file to show next to a fault in a field such as "families[1].key".
// It has the syntax of the faulty file, whose body is nil if it could not be read.
func exampleFor(body ast.Node, field string) string {
	top := field[:strings.IndexAny(field+".", ".[")]
	file := smallFile
	if top == "commands" || top == "preload" || fieldIn(body, "commands") != nil {
		file = commandsFile
	}
	return strings.TrimSpace(file + "\n" + furtherFields[top])
}
