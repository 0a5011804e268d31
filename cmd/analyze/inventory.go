package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/load/recording"
	"slotbench/internal/redis/slot"
	"slotbench/internal/text/live"
)

// inventories holds those that a command has taken, by their arguments. Each is taken once,
// since that may use up a pipe.
type inventories map[string]*backupfiles.Inventory

func (all inventories) close() {
	for _, v := range all {
		v.Close()
	}
}

func inputsKey(inputs []string) string { return fmt.Sprintf("%q", inputs) }

// inventoryOf returns what the inputs stand for.
func (p *program) inventoryOf(ctx context.Context, o *readingOptions, inputs []string) (*backupfiles.Inventory, error) {
	inputs, err := p.expandRecordings(inputs, (*recording.Recording).Inputs)
	if err != nil {
		return nil, err
	}
	return p.takeInventory(ctx, inputs, backupfiles.Options{
		Traffic: o.traffic || o.byOps, Literal: o.format().Literal(), Complete: p.areRecorded(inputs), Threads: o.threads,
		Stdin: interruptibleReader(ctx, p.stdin),
	})
}

func (p *program) takeInventory(ctx context.Context, inputs []string, o backupfiles.Options) (*backupfiles.Inventory, error) {
	key := fmt.Sprint(inputsKey(inputs), o.Traffic)
	if v := p.taken[key]; v != nil {
		return v, nil
	}
	o.Watch = p.progress.Watch
	o.Command = p.commandLine.WithFiles
	if pattern := p.patterns[inputsKey(inputs)]; pattern != "" {
		o.Command = func(_, files []string) string { return p.commandLine.WithPattern(pattern, files) }
	}
	v, err := backupfiles.Take(ctx, inputs, o)
	if errors.Is(err, errInterrupted) {
		return nil, fmt.Errorf("%w before any key was counted", errInterrupted)
	} else if err != nil {
		return nil, err
	}
	if err := p.protectInputs(v.Sources()); err != nil {
		v.Close()
		return nil, err
	}
	p.taken[key] = v
	return v, nil
}

// owners returns the real owners of the slots, or nil if neither --topology nor the inputs tell them.
func (p *program) owners(ctx context.Context, o *readingOptions, inputs []string) (_ *slot.Topology, err error) {
	if o.slotOwners != nil {
		return o.slotOwners, nil
	}
	if from := cmp.Or(o.topology, topologyOf(inputs)); from != "" {
		o.slotOwners, err = topologyFrom(ctx, from, 0, &o.live)
		return o.slotOwners, err
	}
	v, err := p.inventoryWithNodes(ctx, o, inputs)
	if err == nil {
		o.slotOwners = v.Owners()
		o.slotsGuessed = v.SlotsGuessed()
	}
	return o.slotOwners, err
}

// inventoryWithNodes is inventoryOf for a command that asks for the Layout.
func (p *program) inventoryWithNodes(ctx context.Context, o *readingOptions, inputs []string) (*backupfiles.Inventory, error) {
	v, err := p.inventoryOf(ctx, o, inputs)
	if err == nil {
		defer p.progress.Watch(live.Step("comparing the slots of the files"))()
		keyset.FindNodes(ctx, v, o.format(), o.threads)
	}
	return v, err
}

// format returns the value of --input, even before validate has checked it.
func (o *readingOptions) format() keyset.Format {
	format, _ := keyset.ParseFormat(o.input)
	return format
}

// noteAssumed says that the nodes of a report are not those of a real cluster.
func (p *program) noteAssumed(nodes int) {
	if nodes > 1 {
		p.notices.Addf(report.AssumedTopology, "The topology is assumed: %d nodes with equal slots (--nodes, --topology).", nodes)
	}
}
