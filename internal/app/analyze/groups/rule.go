// Package groups divides keys into the groups that --group-by names: by node, type or database,
// or by the user's patterns. It says which group a key is in, and sums up the keys of one.
// analyze keys and analyze top make their own reports from that.
//
// A key is in exactly one group. It never gets a group by a guess: if its input does not tell
// the group, it is in the group "unknown", and if no input does, [Rule.Check] refuses.
package groups

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/partfile"
	"slotbench/internal/redis/glob"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/text/shell"
)

// Kind is what the keys of a group have in common.
type Kind string

// The kinds of groups.
const (
	Node     Kind = "node"
	Type     Kind = "type"
	Database Kind = "database"
	Pattern  Kind = "pattern"
)

var spellings = map[string]Kind{
	"node": Node, "nodes": Node, "shard": Node, "shards": Node, "server": Node, "servers": Node,
	"type": Type, "types": Type,
	"database": Database, "databases": Database, "db": Database, "dbs": Database,
}

// The limits of a rule.
const (
	maxPatterns = 1000    // a key is held against all that begin with a wildcard
	maxDatabase = 1 << 16 // groups are kept in slices
)

// Groups have numbers from 1, so that they can index a slice.
const (
	// Unknown is the group of the keys whose input does not tell their group.
	Unknown = 0
	// None is the group of a logged request that says nothing about the group of its key.
	None = -1
)

// Rule assigns keys to groups.
type Rule struct {
	Kind Kind
	// Nodes must be set before a rule of the kind Node is used.
	Nodes *Nodes

	patterns [][]byte
	index    glob.Index // of patterns
}

// Parse returns the rule for the values of --group-by, or nil if there are none.
func Parse(values []string) (*Rule, error) {
	if len(values) == 0 {
		return nil, nil
	}
	r := &Rule{}
	for i, value := range values {
		kind, err := kindOf(value)
		switch {
		case err != nil:
			return nil, fmt.Errorf("--group-by %.80q: %w", value, err)
		case i > 0 && kind != r.Kind:
			return nil, fmt.Errorf("--group-by %s and %s: want one kind of group; a filter such as --match, --type, --db or --node can stand for the other",
				shell.Word(values[0]), shell.Word(value))
		case len(r.patterns) == maxPatterns:
			return nil, fmt.Errorf("--group-by: want at most %d patterns", maxPatterns)
		case kind == Pattern && !slices.Contains(values[:i], value):
			r.patterns = append(r.patterns, []byte(value))
			r.index.Add([]byte(value))
		}
		r.Kind = kind
	}
	return r, nil
}

// kindOf returns the kind of group that a value of --group-by stands for. A word without
// a wildcard would match one key at most, so it is a mistake.
func kindOf(value string) (Kind, error) {
	if kind, found := spellings[strings.ToLower(value)]; found {
		return kind, nil
	}
	if len(value) > glob.MaxPatternBytes {
		return "", fmt.Errorf("longer than %d bytes", glob.MaxPatternBytes)
	}
	if strings.ContainsAny(value, "*?[") {
		return Pattern, nil
	}
	example := "session:*"
	if strings.Contains(value, ":") {
		example = value + "*"
	}
	return "", fmt.Errorf("want node, type, database, or a pattern with *, ? or [ in quotes, such as %s", shell.Word(example))
}

// Of returns the group of a key.
func (r *Rule) Of(k *keyset.Key) int {
	switch {
	case k.Logged && !r.PlacesRequests():
		if k.Count == 0 {
			return None
		}
		return Unknown
	case r.Kind == Pattern:
		return r.OfName(k.Text)
	case r.Kind == Node:
		return r.Nodes.groupOf(k)
	case r.Kind == Type && k.HasKind && !k.KindGuessed && k.Kind != rdb.None:
		return 1 + int(k.Kind)
	case r.Kind == Database && k.HasDB && k.DB >= 0 && k.DB < maxDatabase:
		return 1 + k.DB
	}
	return Unknown
}

// OfName returns the group of the first pattern that matches a name. The last group has all other names.
func (r *Rule) OfName(name []byte) int {
	if i, found := r.index.First(name); found {
		return 1 + i
	}
	return 1 + len(r.patterns)
}

// PlacesRequests reports whether a logged request tells the group of its key. Commands such as
// EXPIRE and DEL fit every type, and outside a cluster a name does not tell the server.
func (r *Rule) PlacesRequests() bool {
	return r.Kind != Type && (r.Kind != Node || r.Nodes.Owners != nil)
}

// Name returns the name of a group.
func (r *Rule) Name(group int) string {
	switch {
	case group == Unknown:
		return "unknown"
	case r.Kind == Node:
		return r.Nodes.name(group)
	case r.Kind == Type:
		return rdb.Kind(group - 1).String()
	case r.Kind == Database:
		return strconv.Itoa(group - 1)
	case group > len(r.patterns):
		return report.Others
	}
	return report.Printable(string(r.patterns[group-1]))
}

// DatabaseOf returns the database of a group's keys, and reports whether the group tells it.
func (r *Rule) DatabaseOf(group int) (db int, known bool) {
	if r.Kind != Database || group == Unknown {
		return 0, false
	}
	return group - 1, true
}

// Listed returns the groups that a report lists, in their order: those that were seen, and those
// that are known to be empty although the user expects them. Unknown comes last.
func (r *Rule) Listed(seen []int, s *keyset.Summary) []int {
	listed := slices.Clone(seen)
	for i := range r.patterns {
		listed = append(listed, 1+i)
	}
	if r.Kind == Node {
		listed = append(listed, r.Nodes.covered(s)...)
	}
	slices.Sort(listed)
	listed = slices.Compact(listed)
	if len(listed) > 0 && listed[0] == Unknown {
		return append(listed[1:], Unknown)
	}
	return listed
}

// Check returns an error if the inputs have turned out not to tell the groups. byRequests says
// whether the report ranks by operations.
func (r *Rule) Check(seen []int, s *keyset.Summary, byRequests bool) error {
	allUnknown := slices.Equal(seen, []int{Unknown})
	switch {
	case s.SlotsOnly:
		return errors.New("--group-by: slot statistics contain no keys; want an input that does")
	case r.Kind == Node && r.Nodes.Owners == nil && !AreServers(s):
		return fmt.Errorf("--group-by node: %w", ErrNoNodes)
	case s.LoggedOps > 0 && !r.PlacesRequests() && (byRequests || allUnknown):
		return r.RequestsError()
	case !allUnknown:
		return nil
	case r.Kind == Type:
		return errors.New("--group-by type: the inputs have no types; want an RDB file, a running server, or CSV with a column type")
	case r.Kind == Database:
		return fmt.Errorf("--group-by database: the inputs name no database below %d; want an RDB file, a running server, "+
			"a MONITOR log, or CSV with a column database", maxDatabase)
	}
	return errors.New("--group-by node: no node owns the slots of these keys; give --topology of their own cluster")
}

// RequestsError returns the refusal to group logged requests, for a rule that does not place them.
func (r *Rule) RequestsError() error {
	if r.Kind == Type {
		return errors.New("--group-by type: a log of requests does not tell the type of every key; " +
			"group the requests by patterns, or rank the keys of an RDB file or a running server by bytes")
	}
	return errors.New("--group-by node: outside a cluster, a log of requests does not tell the server of a key; read the log of each server on its own")
}

// RefusePart rejects a summary file as an input.
func RefusePart(*partfile.File) error {
	return errors.New("--group-by: a summary file has only sums and the heaviest keys, which do not tell the groups; read the input that it was made from")
}
