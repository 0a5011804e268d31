package preflight

import (
	"context"
	"crypto/rand"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/base/fanout"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
	"slotbench/workloads"
)

// The kinds of objects.
const (
	library = "function library"
	index   = "search index"
)

// Object is state of a server that is no key, and that a command of the run creates
// or replaces.
type Object struct {
	Kind, Name string
	// Undo holds, for each node, the command that restores the node's state. It is
	// nil where nothing will change, or the state is unknown.
	Undo [][]string

	replaces bool // the command replaces an object of the same name
	exists   bool // a node has such an object before the run
	stays    bool // the run does not undo its command

	source string   // of a library that a replay loads
	found  []string // the code of the library that exists, for each node that has it
}

// String returns the kind and the name.
func (o Object) String() string { return fmt.Sprintf("the %s %.60q", o.Kind, o.Name) }

func (o Object) text() string {
	switch {
	case o.exists && o.stays:
		return "replaces " + o.String() + " for good"
	case o.exists:
		return "replaces " + o.String() + " and restores it at the end"
	case o.stays:
		return "creates " + o.String() + " and leaves it"
	}
	return "creates " + o.String() + " and removes it at the end"
}

// trialRemoval returns the command that removes an object of this kind, with a name
// that no object has.
func (o Object) trialRemoval() []any {
	name := "slotbench_" + rand.Text()
	if o.Kind == index {
		return []any{"FT.DROPINDEX", name}
	}
	return []any{"FUNCTION", "DELETE", name}
}

// libraryName finds the name in the first line of a library's code.
var libraryName = regexp.MustCompile(`^#![^\n]*\s(?i:name)="?(\w+)`)

// objectOf returns the object that a command creates, if any.
func objectOf(words [][]byte) (o Object, creates bool) {
	is := func(i int, word string) bool { return i < len(words) && strings.EqualFold(string(words[i]), word) }
	switch {
	case is(0, "FT.CREATE") && len(words) > 1:
		return Object{Kind: index, Name: string(words[1])}, true
	case is(0, "FUNCTION") && is(1, "LOAD"):
		if name := libraryName.FindSubmatch(words[len(words)-1]); name != nil { // otherwise the server refuses the code
			return Object{Kind: library, Name: string(name[1]), replaces: is(2, "REPLACE")}, true
		}
	}
	return Object{}, false
}

// MayMakeObjects reports whether a workload has a command that can create an Object.
func MayMakeObjects(w *workloads.Workload) bool {
	return slices.Contains(w.Commands(), "FUNCTION") || slices.Contains(w.Commands(), "FT.CREATE")
}

func (OfWorkload) objects(r *Run) (all []Object, varies bool) {
	const each = 4 // examples of a line; two may have the same random name by chance
	w := r.Workload
	if !MayMakeObjects(w) {
		return nil, false
	}
	for ofLine := range slices.Chunk(examples(w, each, r.preloads()), each) {
		for i, frame := range ofLine {
			for _, words := range resp.SplitCommands(frame) {
				o, creates := objectOf(words)
				same := lists.Find(all, func(other *Object) bool { return other.String() == o.String() })
				switch {
				case !creates:
				case same != nil:
					same.replaces = same.replaces || o.replaces
				case i > 0:
					varies = true
				default:
					all = append(all, o)
				}
			}
		}
	}
	return all, varies
}

// Libraries returns the sources of the function libraries that a replay may load.
func (s *Statement) Libraries() []string {
	objects := s.Objects
	if !s.run.Target.Attached() {
		objects, _ = s.run.Demand.objects(s.run)
	}
	return lists.Map(objects, func(o Object) string { return o.source })
}

// findObjects finds out which objects the run creates or replaces, and how to undo that.
func (s *Statement) findObjects(ctx context.Context) {
	r := s.run
	if !r.Target.Attached() {
		return
	}
	doubt := func(reason string) {
		if !r.Overwrite {
			s.need(Overwrite, reason, "choose another name, or add --overwrite to allow that")
		}
	}
	objects, varies := r.Demand.objects(r)
	if varies {
		const reason = "the name of a function library or search index has a placeholder, so the run can neither protect nor remove it"
		doubt(reason)
		s.Notices.Add(objectUnprotected.New(reason))
	}
	for _, o := range objects {
		o.stays = r.Keep
		err := r.examine(ctx, &o)
		switch {
		case err != nil:
			o.stays = true
			o.Undo = nil
			doubt(fmt.Sprintf("loadgen cannot tell whether the system has %s (%v), so the run can neither protect nor remove it", o, err))
		case o.exists && !o.replaces:
			continue // the server will refuse the command
		case o.exists && !r.Earlier.made(o) && !r.isTestLibrary(o):
			doubt(fmt.Sprintf("the system has %s, which the run would replace", o))
		}
		s.Objects = append(s.Objects, o)
	}
}

// examine asks every primary for an object, and fills in how to restore it.
func (r *Run) examine(ctx context.Context, o *Object) error {
	o.Undo = make([][]string, len(r.Target.Topology.Nodes))
	found, err := fanout.Map(ctx, r.Target.Topology.Nodes, fanout.NoTimeout, func(ctx context.Context, i int, node slot.Node) (own Object, err error) {
		if node.Away {
			return own, nil
		}
		client := redisclient.New(nodes.ClientOptions(r.Target.Cluster.Access(), node))
		defer client.Close()
		own = Object{Kind: o.Kind, Name: o.Name}
		if o.Undo[i], own.exists, err = own.restorer(ctx, client); err != nil {
			return own, fmt.Errorf("node %s: %w", node.Addr(), err)
		}
		return own, nil
	})
	for _, own := range found {
		o.exists = o.exists || own.exists
		o.found = append(o.found, own.found...)
	}
	return fanout.First(err)
}

// restorer returns the command that brings back what a node has under the object's
// name now. It also notes the code of a library.
func (o *Object) restorer(ctx context.Context, client redisclient.Client) (undo []string, exists bool, err error) {
	if o.Kind == index {
		names, err := client.Do(ctx, "FT._LIST").StringSlice()
		if err != nil || slices.Contains(names, o.Name) {
			return nil, err == nil, err
		}
		return []string{"FT.DROPINDEX", o.Name}, false, nil // without DD, it deletes no key
	}
	listed, err := client.Do(ctx, "FUNCTION", "LIST", "LIBRARYNAME", o.Name, "WITHCODE").Slice()
	for _, entry := range listed {
		if fieldOf(entry, "library_name") != o.Name { // the pattern ignores case
			continue
		}
		code := fmt.Sprint(fieldOf(entry, "library_code"))
		o.found = append(o.found, code)
		return []string{"FUNCTION", "LOAD", "REPLACE", code}, true, nil
	}
	return []string{"FUNCTION", "DELETE", o.Name}, false, err
}

// fieldOf returns a value from a reply that lists names and values, or "" if it has no such name.
func fieldOf(reply any, name string) any {
	fields, _ := reply.([]any)
	at := slices.Index(fields, any(name))
	if at < 0 || at+1 == len(fields) {
		return ""
	}
	return fields[at+1]
}
