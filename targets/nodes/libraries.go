package nodes

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"slotbench/internal/text/human"
)

// maxNamedLibraries limits how many function libraries an error names.
const maxNamedLibraries = 5

// Libraries returns the code of a node's function libraries, by name.
func (n *Nodes) Libraries(ctx context.Context, i int) (map[string]string, error) {
	reply, err := n.Do(ctx, i, "FUNCTION", "LIST", "WITHCODE")
	list, _ := reply.([]any)
	code := map[string]string{}
	for _, library := range list {
		name, _ := Value(library, "library_name").(string)
		code[name], _ = Value(library, "library_code").(string)
	}
	return code, err
}

// checkLibraries returns an error if FCALL would fail or run other code for keys that
// move from one node to another. A cluster does not spread libraries among its primaries.
func (n *Nodes) checkLibraries(ctx context.Context, from, to int) error {
	lacking, err := n.lackingLibraries(ctx, from, to)
	if IsErrorReply(err) {
		lacking, err = n.countLackingLibraries(ctx, from, to)
	}
	if err != nil || lacking == "" {
		return err
	}
	source := n.node(from)
	destination := n.node(to)
	command := fmt.Sprintf("%s -D '' --raw FUNCTION DUMP | %s -X dump FUNCTION RESTORE dump REPLACE", n.cli(source), n.cli(destination))
	return fmt.Errorf("node %s lacks function libraries of node %s, or has other versions (%s), so FCALL could fail on the slots that it gets%s",
		destination.Addr(), source.Addr(), lacking, n.Remedy(". Copy the libraries first:\n  "+command))
}

// lackingLibraries names the libraries of one node that another does not have with the
// same code. It returns "" if there are none.
func (n *Nodes) lackingLibraries(ctx context.Context, from, to int) (string, error) {
	wanted, err := n.Libraries(ctx, from)
	if err != nil || len(wanted) == 0 {
		return "", err
	}
	loaded, err := n.Libraries(ctx, to)
	if err != nil {
		return "", err
	}
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(wanted)), func(name string) bool { return loaded[name] == wanted[name] })
	if len(names) > maxNamedLibraries {
		names = append(names[:maxNamedLibraries], "…")
	}
	return strings.Join(names, ", "), nil
}

// countLackingLibraries is like lackingLibraries where FUNCTION LIST is refused. It
// compares the counts in INFO; a server that reports none is older than functions.
func (n *Nodes) countLackingLibraries(ctx context.Context, from, to int) (string, error) {
	var counts [2]int64
	for side, i := range []int{from, to} {
		info, err := n.node(i).statusInfo(ctx)
		if err != nil || len(info) == 0 {
			return "", err
		}
		counts[side], _ = info.Number("number_of_libraries").Get()
	}
	if counts[1] >= counts[0] {
		return "", nil
	}
	return fmt.Sprintf("INFO counts %s instead of %s", human.Count(counts[1]), human.Count(counts[0])), nil
}
