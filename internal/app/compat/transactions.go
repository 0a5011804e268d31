package compat

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"

	"slotbench/workloads"
)

// setLines gives a workload its lines, which are sent in turn. The commands from
// MULTI to EXEC become one request, so the number of requests and the rate shrink
// in proportion: the server gets as many commands as from the original. The
// output counts commands again; see round.
func (t *Translation) setLines(spec *workloads.Spec, lines []workloads.Line) error {
	var commands, requests float64 // in one round
	var open *workloads.Line
	var parts []roundPart // of the open transaction
	r := round{transactions: map[string][]roundPart{}, asked: spec.Run.Requests}
	for i, line := range lines {
		times := *line.Weight
		commands += times
		parts = append(parts, roundPart{name: partName(line, i), times: int64(times)})
		switch name := strings.ToUpper(line.Command); {
		case name == "MULTI" && open == nil && times == 1:
			open = &workloads.Line{}
			if len(r.transactions) > 0 {
				open.Name = partName(line, i)
			}
			parts = parts[len(parts)-1:]
		case name == "EXEC" && open != nil && len(open.Transaction) > 0 && times == 1:
			spec.Commands.Send = append(spec.Commands.Send, *open)
			r.transactions[cmp.Or(open.Name, "MULTI")] = slices.Clone(parts)
			requests++
			open = nil
		case name == "MULTI" || name == "EXEC":
			return errors.New("each MULTI needs one EXEC, with commands between them")
		case open == nil:
			spec.Commands.Send = append(spec.Commands.Send, line)
			requests += times
		default:
			if err := addToTransaction(open, line); err != nil {
				return err
			}
		}
	}
	if open != nil {
		return errors.New("a MULTI has no EXEC")
	}
	if share := requests / commands; share < 1 {
		t.note(transactionCounts, "the output counts each command of a transaction, as in %s; the record and its gates count a transaction as one request", t.Program)
		run := &spec.Run
		if run.Requests > 0 {
			run.Requests = max(1, int64(float64(run.Requests)*share+0.5))
		}
		run.Rate = new(*run.Rate * share)
		for _, count := range []*int{&run.Pipeline, &run.ReconnectEvery, &spec.Commands.SlotEvery} {
			*count = int(math.Ceil(float64(*count)*share - 1e-9))
		}
		r.share = share
		r.requests = run.Requests
		t.Output.round = r
	}
	return nil
}

// partName returns the name of a line's command with the line's number, such as "GET 2".
func partName(line workloads.Line, index int) string {
	verb, _, _ := strings.Cut(line.Command, " ")
	return fmt.Sprintf("%s %d", strings.ToUpper(verb), index+1)
}

// addToTransaction adds a line to a transaction. In the original, each command
// walks through the keys by itself, so each gets a label of its own.
func addToTransaction(to *workloads.Line, line workloads.Line) error {
	if *line.Weight+float64(len(to.Transaction)) > workloads.MaxLines {
		return fmt.Errorf("a transaction of more than %d commands is not supported", workloads.MaxLines)
	}
	if strings.Contains(line.Command, "{key") {
		keyed := slices.ContainsFunc(to.Transaction, func(text string) bool { return strings.Contains(text, "{key") })
		if keyed && !reflect.DeepEqual(to.Popularity, line.Popularity) {
			return errors.New("different key patterns within a transaction are not supported")
		}
		to.Popularity = line.Popularity
	}
	to.Transaction = append(to.Transaction, slices.Repeat([]string{line.Command}, int(*line.Weight))...)
	return nil
}

// firstFault returns the first reason why a translated workload is invalid. The
// names of its fields would mean nothing to the user.
func firstFault(spec *workloads.Spec) error {
	faults, _ := spec.Validate().(*workloads.Faults)
	if faults == nil {
		return nil
	}
	first := faults.List[0]
	what := map[string]string{"value_size": "the size of values", "commands.key": "the prefix of the keys"}[first.Field]
	return fmt.Errorf("%s: %s", cmp.Or(what, "a command is not supported"), first.Problem)
}
