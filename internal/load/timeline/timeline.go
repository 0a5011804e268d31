// Package timeline parses events: changes to a system under test at certain
// times during a load.
//
//	at=WHEN KIND [option=value]…
//
// WHEN is an offset from the start of the measurement (5s, 1m30s) or a share of
// its duration (50%). Values with spaces need quotes, as in redis-cli. Kinds
// lists the kinds and their options. The package reads no clock and does not
// execute the events.
package timeline

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// The limits of a timeline.
const (
	MaxEvents    = 32
	MaxTextBytes = 4096      // maximum length of an event's text
	MaxFor       = time.Hour // largest value of for=
	maxBatch     = 1 << 20   // largest value of batch=
)

// Kind is the kind of an event.
type Kind string

// The kinds of events.
const (
	Migrate    Kind = "migrate"     // move slots to other nodes
	Plan       Kind = "plan"        // make the moves of a plan file
	Stop       Kind = "stop"        // SIGSTOP a node, and SIGCONT it after a delay
	Kill       Kind = "kill"        // SIGKILL a node, and restart it after a delay, if one is given
	Start      Kind = "start"       // start a killed node again
	Failover   Kind = "failover"    // CLUSTER FAILOVER to a replica of a node
	AddNode    Kind = "add-node"    // launch one more node, without slots
	RemoveNode Kind = "remove-node" // make the others forget a node without slots, and shut it down
	Command    Kind = "command"     // run a command on a node
	Save       Kind = "save"        // write a snapshot in the background (BGSAVE)
	Rewrite    Kind = "rewrite"     // rewrite the append-only file (BGREWRITEAOF)
	Partition  Kind = "partition"   // cut some nodes off from the others for a time

	// Outage means that a node failed by itself. Users cannot request it.
	Outage Kind = "outage"
)

// All is a value of the options from, to and slots. It means all other nodes,
// or all slots of a node.
const All = "all"

// Event is an event as a user wrote it. Options that are not given have the zero
// value.
type Event struct {
	Text     string        // the event as the user wrote it
	At       time.Duration // time since the start of the measurement, if Share is 0
	Share    float64       // share of the measurement, between 0 and 1
	Kind     Kind
	Node     string       // index, host:port or id
	From, To string       // like Node, or All
	Slots    int          // number of slots; 0 if Ranges or AllSlots is set
	AllSlots bool         // all slots of From
	Ranges   []slot.Range // ranges of slots
	For      time.Duration
	File     string
	Strategy string
	Batch    int      // keys in one command
	Run      []string // the command's words
	Undo     []string // command that reverses Run
	NoUndo   bool     // Run need not be reversed
	Keep     bool     // the change to an attached target remains after the run
	Nodes    []string // nodes on one side of a partition, each like Node
	Along    bool     // in a partition, replicas stay with their primaries
}

// Option is an option of a kind, for help texts.
type Option struct {
	Name     string
	Required bool
}

// Description describes a kind of event for users.
type Description struct {
	Kind    Kind
	Options []Option
	Help    string
}

// Kinds describes all kinds of events.
var Kinds = []Description{
	{Migrate, options("slots!", "from", "to", "strategy", "batch", "for", "keep"), `migrate slots: a number of them, ranges (0-99,200), or all slots of from=.
They go to the node with the fewest slots, or evenly to all others
(to=all). for=2s moves them to and fro for at least 2 seconds. On an
attached target they return at the end of the run, unless keep=yes`},
	{Plan, options("file!", "strategy", "batch", "keep"), "execute a plan file (analyze plan --emit plan); keep= as for migrate"},
	{Stop, options("node!", "for!"), "stop the process of a launched node (SIGSTOP), and continue it after for="},
	{Kill, options("node!", "for"), "kill a launched node (SIGKILL), and start it again after for=, if given"},
	{Start, options("node!"), "start a killed node"},
	{Partition, options("nodes!", "for!", "replicas"), `cut launched nodes (such as 0,1) off for a time. Clients reach
both sides. Replicas are on the side with most primaries, where they can
take over, or with replicas=primary on their primary's side`},
	{Failover, options("node!"), "promote a replica of the node (CLUSTER FAILOVER, or through its Sentinels)"},
	{AddNode, options(), "launch one more node, without slots; it gets the next number"},
	{RemoveNode, options("node!"), "remove a node that owns no slots"},
	{Save, options("node!", "keep"), `write a snapshot in the background (BGSAVE) and wait for it. On an
attached target keep=yes is required, since it replaces the dump file`},
	{Rewrite, options("node!", "keep"), "rewrite the append-only file (BGREWRITEAOF); keep= as for save"},
	{Command, options("node!", "run!", "undo"), "run a command on a node; attached targets require undo='…' or undo=none"},
}

func options(names ...string) []Option {
	list := make([]Option, len(names))
	for i, name := range names {
		bare, required := strings.CutSuffix(name, "!")
		list[i] = Option{bare, required}
	}
	return list
}

// describe returns the description of a kind, or nil if it is unknown.
func describe(kind Kind) *Description {
	return lists.Find(Kinds, func(d *Description) bool { return d.Kind == kind })
}

// setters holds the functions that parse the value of each option.
var setters = map[string]func(e *Event, value string) error{
	"slots":    setSlots,
	"from":     func(e *Event, v string) error { e.From = v; return notEmpty(v) },
	"to":       func(e *Event, v string) error { e.To = v; return notEmpty(v) },
	"node":     func(e *Event, v string) error { e.Node = v; return notEmpty(v) },
	"file":     func(e *Event, v string) error { e.File = v; return notEmpty(v) },
	"strategy": func(e *Event, v string) error { e.Strategy = v; return notEmpty(v) },
	"for":      setFor,
	"batch":    setBatch,
	"run":      func(e *Event, v string) (err error) { e.Run, err = words(v); return err },
	"undo":     setUndo,
	"keep":     setKeep,
	"nodes":    setNodes,
	"replicas": setReplicas,
}

// Parse parses an event. Errors state what is wrong and the expected form.
func Parse(text string) (Event, error) {
	e := Event{Text: strings.TrimSpace(text)}
	if len(text) > MaxTextBytes {
		return e, fmt.Errorf("the event is %d bytes long, at most %d", len(text), MaxTextBytes)
	}
	if err := e.parse(); err != nil {
		return e, fmt.Errorf("%q: %w", e.Text, err)
	}
	return e, nil
}

// parse sets the fields of the event from its Text.
func (e *Event) parse() error {
	parts, ok := resp.SplitWords([]byte(e.Text), nil)
	if !ok {
		return errors.New("a quote is not closed, or text follows it directly")
	}
	if len(parts) < 2 {
		return fmt.Errorf("want at=WHEN KIND, as in at=5s migrate slots=100; kinds: %s", kindNames())
	}
	at, timed := strings.CutPrefix(string(parts[0]), "at=")
	if !timed {
		return fmt.Errorf("begins with %q; want at=WHEN, such as at=5s or at=50%%", parts[0])
	}
	if err := e.setAt(at); err != nil {
		return err
	}
	e.Kind = Kind(parts[1])
	description := describe(e.Kind)
	if description == nil {
		return fmt.Errorf("unknown kind %q; want one of %s", parts[1], kindNames())
	}
	return e.setOptions(description, parts[2:])
}

// setOptions parses options of the form name=value.
func (e *Event) setOptions(d *Description, parts [][]byte) error {
	given := map[string]bool{}
	for _, part := range parts {
		name, value, found := strings.Cut(string(part), "=")
		switch {
		case !found:
			return fmt.Errorf("%q is not an option: want name=value", part)
		case !d.has(name):
			return fmt.Errorf("%s has no option %q; it has %s", d.Kind, name, d.optionNames())
		case given[name]:
			return fmt.Errorf("%s is given twice", name)
		}
		given[name] = true
		if err := setters[name](e, value); err != nil {
			return fmt.Errorf("%s=%s: %w", name, value, err)
		}
	}
	for _, option := range d.Options {
		if option.Required && !given[option.Name] {
			return fmt.Errorf("%s wants %s=…", d.Kind, option.Name)
		}
	}
	return e.check()
}

// check returns an error if options contradict each other.
func (e *Event) check() error {
	switch {
	case e.AllSlots && (e.From == "" || e.From == All):
		return fmt.Errorf("slots=all requires from=NODE, the node whose slots are to move")
	case e.From != "" && e.From == e.To:
		return fmt.Errorf("from and to are both %s", e.From)
	case e.Ranges != nil && e.From != "":
		return fmt.Errorf("ranges move from their present owners: leave out from=%s", e.From)
	}
	return nil
}

func (d *Description) has(name string) bool {
	return slices.ContainsFunc(d.Options, func(option Option) bool { return option.Name == name })
}

func (d *Description) optionNames() string {
	if len(d.Options) == 0 {
		return "none"
	}
	return strings.Join(lists.Map(d.Options, func(option Option) string { return option.Name }), ", ")
}

func kindNames() string {
	return strings.Join(lists.Map(Kinds, func(d Description) string { return string(d.Kind) }), ", ")
}

func (e *Event) setAt(text string) error {
	if percent, ok := strings.CutSuffix(text, "%"); ok {
		share, err := strconv.ParseFloat(percent, 64)
		if err != nil || !(share > 0 && share < 100) {
			return fmt.Errorf("at=%s: want a share of the measurement above 0%% and below 100%%", text)
		}
		e.Share = share / 100
		return nil
	}
	at, err := time.ParseDuration(text)
	if err != nil || at < 0 {
		return fmt.Errorf("at=%s: want a time such as 5s or 1m30s, or a share such as 50%%", text)
	}
	e.At = at
	return nil
}

func setFor(e *Event, value string) error {
	d, err := time.ParseDuration(value)
	if err != nil || d <= 0 || d > MaxFor {
		return fmt.Errorf("want a time above 0 and at most %s, such as 2s", MaxFor)
	}
	e.For = d
	return nil
}

func setBatch(e *Event, value string) error {
	n, err := strconv.Atoi(value)
	if err != nil || n < 1 || n > maxBatch {
		return fmt.Errorf("want the number of keys in one command, from 1 to %d", maxBatch)
	}
	e.Batch = n
	return nil
}

func setSlots(e *Event, value string) error {
	if value == All {
		e.AllSlots = true
		return nil
	}
	if n, err := strconv.Atoi(value); err == nil && n > 0 && n <= int(slot.DefaultCount) {
		e.Slots = n
		return nil
	}
	ranges, err := slot.ParseRanges(value, slot.DefaultCount)
	if err != nil || len(ranges) == 0 || !strings.ContainsAny(value, "-,") {
		return fmt.Errorf("want a number from 1 to %d, ranges such as 0-99,200-200, or all", slot.DefaultCount)
	}
	e.Ranges = ranges
	return nil
}

func setUndo(e *Event, value string) (err error) {
	if value == "none" {
		e.NoUndo = true
		return nil
	}
	e.Undo, err = words(value)
	return err
}

func setKeep(e *Event, value string) error {
	if value != "yes" && value != "no" {
		return fmt.Errorf("want yes (slots stay on their new nodes) or no")
	}
	e.Keep = value == "yes"
	return nil
}

func setNodes(e *Event, value string) error {
	e.Nodes = strings.Split(value, ",")
	for i, node := range e.Nodes {
		switch {
		case node == "":
			return fmt.Errorf("want one node or several, such as 0,1")
		case slices.Contains(e.Nodes[:i], node):
			return fmt.Errorf("%s is named twice", node)
		}
	}
	return nil
}

func setReplicas(e *Event, value string) error {
	if value != "majority" && value != "primary" {
		return fmt.Errorf("want majority (replicas join the majority and can take over) or primary (replicas stay with their primary)")
	}
	e.Along = value == "primary"
	return nil
}

// words splits a command into words.
func words(text string) ([]string, error) {
	parts, ok := resp.SplitWords([]byte(text), nil)
	if !ok || len(parts) == 0 {
		return nil, fmt.Errorf("want a command, such as run='CONFIG SET maxmemory 0'")
	}
	return lists.Map(parts, func(part []byte) string { return string(part) }), nil
}

func notEmpty(value string) error {
	if value == "" {
		return fmt.Errorf("is empty")
	}
	return nil
}

// Due returns the event's offset from the start of a measurement, given the
// measurement's planned duration. ok is false if the event is given as a
// percentage and that duration is 0.
func (e *Event) Due(planned time.Duration) (at time.Duration, ok bool) {
	if e.Share == 0 {
		return e.At, true
	}
	return time.Duration(math.Round(float64(planned) * e.Share)), planned > 0
}

// Help returns a description of all kinds of events.
func Help() string {
	var b strings.Builder
	b.WriteString("An event is at=WHEN KIND [option=value]…. WHEN is a time (5s) or a share of the\n" +
		"measurement (50%). A node is a number from 0, host:port or an id.\n")
	for _, d := range Kinds {
		line := string(d.Kind)
		for _, option := range d.Options {
			if text := option.Name + "=…"; option.Required {
				line += " " + text
			} else {
				line += " [" + text + "]"
			}
		}
		fmt.Fprintf(&b, "  %s\n      %s\n", line, strings.ReplaceAll(d.Help, "\n", "\n      "))
	}
	return b.String()
}
