package main

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"slotbench/internal/human"
	"slotbench/internal/lists"
)

// The map shows the 16384 slots as heatRows lines of heatColumns cells.
const (
	heatRows    = 8
	heatColumns = 64
	heatCells   = heatRows * heatColumns
)

// heat draws a map of the slots, and marks ranges with more or fewer keys than
// random hashing would give them.
func (r *report) heat() human.Section {
	perCell, mean := len(r.clientSlotKeys)/heatCells, float64(r.Keys)/heatCells
	var cells []byte
	for keys := range slices.Chunk(r.clientSlotKeys, perCell) {
		cells = append(cells, heatCharacter((float64(lists.Sum(keys))-mean)/math.Sqrt(mean)))
	}
	s := human.Section{Title: "Map of the slots by keys"}
	if string(cells) == strings.Repeat(".", heatCells) {
		s.Lead = human.Say(fmt.Sprintf("Each of the %d ranges of %d slots is within ±4σ of random hashing.", heatCells, perCell))
		return s
	}
	for first := 0; first < heatCells; first += heatColumns {
		s.Drawing = append(s.Drawing, fmt.Sprintf("%6d %s", first*perCell, cells[first:first+heatColumns]))
	}
	s.Lead = human.Say(fmt.Sprintf("Each character stands for %d slots: . within ±4σ of random hashing, - below, + above, # from 16σ, @ from 64σ.", perCell))
	return s
}

// heatCharacter returns the character for a cell that deviates from random
// hashing by some standard deviations. With random hashing, fewer than one map
// in a hundred has a cell beyond four standard deviations.
func heatCharacter(deviations float64) byte {
	switch {
	case deviations >= 64:
		return '@'
	case deviations >= 16:
		return '#'
	case deviations >= 4:
		return '+'
	case deviations >= -4:
		return '.'
	}
	return '-'
}
