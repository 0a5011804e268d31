package originals

import (
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strconv"

	"slotbench/internal/base/lists"
	"slotbench/scripts/trials.d/trial"
)

// The tolerances of a comparison.
const (
	tolerance   = 0.03
	ownCommands = 10 // of one name on a node, such as the PING of a check
)

// counts holds what servers have counted.
type counts struct {
	commands                  map[string]float64
	keys, bytes, hits, misses float64
	nodes                     int
}

// inquiry matches the commands with which loadgen describes, checks and observes a server.
var inquiry = regexp.MustCompile(`^(info|hello|ping|dbsize|role|scan|config\|get|(cluster|command|client)\|.*)$`)

var infoLine = regexp.MustCompile(`(?m)^(?:cmdstat_(\S+):calls=|(keyspace_hits|keyspace_misses):)(\d+)`)

// sumKeys is a script that returns the number of keys of a node, and their bytes.
const sumKeys = `local bytes, keys = 0, redis.call('KEYS', '*')
for _, key in ipairs(keys) do bytes = bytes + (redis.call('MEMORY', 'USAGE', key, 'SAMPLES', 0) or 0) end
return #keys .. ' ' .. bytes`

func readCounts(system *trial.System) (counts, error) {
	c := counts{commands: map[string]float64{}, nodes: len(system.Addrs)}
	for _, reply := range system.AskAll("INFO", "all") {
		for _, line := range infoLine.FindAllStringSubmatch(string(reply.Text), -1) {
			n, _ := strconv.ParseFloat(line[3], 64)
			switch line[2] {
			case "keyspace_hits":
				c.hits += n
			case "keyspace_misses":
				c.misses += n
			default:
				c.commands[line[1]] += n
			}
		}
	}
	for _, reply := range system.AskAll("EVAL", sumKeys, "0") {
		var keys, bytes float64
		if _, err := fmt.Sscan(string(reply.Text), &keys, &bytes); err != nil {
			return c, fmt.Errorf("count the keys: %q", reply.Text)
		}
		c.keys += keys
		c.bytes += bytes
	}
	return c, system.Err()
}

func (c counts) total() float64    { return lists.Sum(slices.Collect(maps.Values(c.commands))) }
func (c counts) hitRatio() float64 { return c.hits / max(1, c.hits+c.misses) }

func (c counts) String() string {
	return fmt.Sprintf("%.0f commands, %.0f keys, %.0f bytes, %.1f %% hits", c.total(), c.keys, c.bytes, 100*c.hitRatio())
}

// differences lists the counts in which ours is too far from the original's.
func (c counts) differences(ours counts, timed bool) (all []string) {
	compare := func(what string, theirs, ours, slack float64) {
		if math.Abs(theirs-ours) > slack {
			all = append(all, fmt.Sprintf("%s %.6g, loadgen %.6g", what, theirs, ours))
		}
	}
	names := maps.Clone(c.commands)
	maps.Copy(names, ours.commands)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		theirs := c.commands[name]
		if theirs < ownCommands && inquiry.MatchString(name) {
			continue
		}
		if timed {
			theirs *= ours.total() / c.total()
		}
		compare(name, theirs, ours.commands[name], tolerance*theirs+float64(ownCommands*c.nodes))
	}
	if timed {
		return all
	}
	compare("keys", c.keys, ours.keys, tolerance*c.keys)
	compare("bytes", c.bytes, ours.bytes, tolerance*c.bytes)
	if c.hits+c.misses > float64(ownCommands*c.nodes) {
		compare("hit ratio", c.hitRatio(), ours.hitRatio(), tolerance)
	}
	return all
}
