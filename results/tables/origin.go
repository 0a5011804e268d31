package tables

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/results"
)

// Origin returns what runs have measured, when the first began, and which versions made them.
func Origin(records ...*results.Record) human.Origin {
	if len(records) == 0 {
		return human.Origin{}
	}
	all := func(text func(*results.Record) string) string { return Distinct(lists.Map(records, text)) }
	return human.Origin{
		Subject: all(func(r *results.Record) string { return Subject(r.Config.Target, Product(r.Target)) }),
		Time:    slices.MinFunc(records, func(a, b *results.Record) int { return a.Started.Compare(b.Started) }).Started,
		Version: all(func(r *results.Record) string { return r.Environment.Tool }),
	}
}

// Subject names a target with its product, as far as they are known.
func Subject(target, product string) string {
	product = ProductName(product)
	if target == "" || product == "" || product == target {
		return cmp.Or(target, product)
	}
	return target + " (" + product + ")"
}

// Distinct lists the first few different texts that are not empty.
func Distinct(texts []string) string {
	const listed = 4 // about a line
	var kept []string
	for _, text := range texts {
		if text != "" && !slices.Contains(kept, text) {
			kept = append(kept, text)
		}
	}
	if len(kept) > listed {
		kept = append(kept[:listed], fmt.Sprintf("%d more", len(kept)-listed))
	}
	return strings.Join(kept, ", ")
}
