package helptest

import (
	"strings"
	"testing"
)

// releasedTopics holds the name of every page that a release has had.
const releasedTopics = `analyze-commands cache-size capacity-and-costs ci-example client-libraries
coming-from-memtier comparing-runs connecting copying dragonfly events first-ten-minutes gates glossary
installing keyset-analysis latency-against-load load-generation loadgen-commands lua-scripts
managed-services many-machines measured-figures offered-load own-commands part-format raft-cluster
raft-repair reading-results rebalancing record-format reference-server reports resharding server-options
sizing sweeping targets trends troubleshooting why-is-it-slow workload-format`

// CheckTopics fails unless a program has a page for the tutorial and for every released
// topic. help runs "PROGRAM help TOPIC", and returns its exit code.
func CheckTopics(t *testing.T, help func(topic string, out *strings.Builder) int) {
	for topic := range strings.FieldsSeq("tutorial " + releasedTopics) {
		var out strings.Builder
		if code := help(topic, &out); code != 0 || out.Len() == 0 {
			t.Errorf("help %s: exit code %d, %.200q; add the name to subjects in docs/topics.go", topic, code, &out)
		}
	}
}
