package tables

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/product"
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

// Subject names a target by its stored product, as the heads of tables do. The address of an existing one follows.
func Subject(target, stored string) string {
	name, version, _ := strings.Cut(stored, " ")
	shown := productName(name, version)
	switch {
	case name == "":
		return target
	case name == product.Reference:
		shown = BuiltIn
	}
	if target == "" || strings.HasPrefix(target, "local:") {
		return shown
	}
	if strings.Contains(target, "://") {
		return shown + " (" + strings.TrimPrefix(target, "redis://") + ")"
	}
	return target + " (" + shown + ")"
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
