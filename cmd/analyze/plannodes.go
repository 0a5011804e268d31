package main

import (
	"context"
	"math"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/app/analyze/report"
)

// validateNames resolves the node names given in --remove and --weights.
func (o *planOptions) validateNames(f *faults) {
	all := max(0, min(o.plan.Nodes+o.plan.Add, maxPlanNodes)) // validateNodes reports numbers beyond these limits
	for _, name := range o.removeNames {
		i, err := o.plan.FindNode(name, min(all, max(o.plan.Nodes, 0)))
		if err != nil {
			f.addf("--remove %s: %w", name, err)
			continue
		}
		o.plan.Remove = append(o.plan.Remove, i)
	}
	named := 0
	for _, text := range o.weightTexts {
		if strings.Contains(text, "=") {
			named++
		}
	}
	switch {
	case named == 0 && len(o.weightTexts) > 0:
		o.parseWeightList(f, all)
	case named == len(o.weightTexts) && named > 0:
		o.parseNamedWeights(f, all)
	case named > 0:
		f.addf("--weights: want a number for every node, or NODE=WEIGHT in every entry")
	}
}

// parseWeightList parses a list with a weight for every node, in order.
func (o *planOptions) parseWeightList(f *faults, all int) {
	if len(o.weightTexts) != all {
		f.addf("--weights: %d given for %d nodes%s", len(o.weightTexts), all, o.plan.Numbering(all))
	}
	for _, text := range o.weightTexts {
		o.plan.Weights = append(o.plan.Weights, parseWeight(f, text, text))
	}
}

// parseNamedWeights parses a list of NODE=WEIGHT. Nodes that are not listed
// get weight 1.
func (o *planOptions) parseNamedWeights(f *faults, all int) {
	o.plan.Weights = slices.Repeat([]float64{1}, all)
	given := map[int]bool{}
	for _, text := range o.weightTexts {
		at := strings.LastIndexByte(text, '=')
		share := parseWeight(f, text, text[at+1:])
		i, err := o.plan.FindNode(text[:at], all)
		switch {
		case err != nil:
			f.addf("--weights %s: %w", text, err)
		case given[i]:
			f.addf("--weights %s: node %d has a weight already", text, i)
		default:
			given[i], o.plan.Weights[i] = true, share
		}
	}
}

func parseWeight(f *faults, text, number string) float64 {
	w, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	if err != nil || !(w >= 0) || math.IsInf(w, 1) {
		f.addf("--weights %s: want numbers of 0 or more", text)
		return 0
	}
	return w
}

// findNodes takes the topology from the files of a whole cluster, unless flags have decided it.
func (p *program) findNodes(ctx context.Context, o *planOptions, inputs []string, given bool) error {
	o.reading.byOps = slices.Contains(o.by, "ops")
	if o.topology != "" {
		return nil
	}
	v, err := p.inventoryWithNodes(ctx, &o.reading, inputs)
	if err != nil || v.Layout == nil {
		return err
	}
	o.inFiles = v
	if given || v.Whole() == nil {
		return nil
	}
	o.plan.SetTopology(v.Whole())
	o.plan.Guessed = v.SlotsGuessed()
	if v.Layout.From == "" {
		p.notices.Addf(report.SlotsGuessed, "The owners of empty slots are assumed from their neighbours. To carry the plan out, make it with --topology.")
	}
	return nil
}
