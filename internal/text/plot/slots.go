package plot

import (
	"cmp"
	"math"
	"slices"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
)

// Slots shows how a load, such as keys or requests, is spread over all hash slots and
// over the nodes that own them. It implements human.Chart; a terminal gets only the nodes.
//
//	 {acme} slot 8000                        mean
//	        ●                  node 0  █████  │      24 %
//	▁▂▁▁▂▁▁▂█▁▂▁▁▂▁▁▂▁         node 1  ███████████   51 %
//	[ 0  ][ 1  ][ 2  ]         node 2  █████  │      25 %
type Slots struct {
	Title   string
	Finding string // a sentence on the fullest node, which heads the picture
	Measure string // what the load is, such as "keys"
	InBytes bool   // the load is an amount of memory, and no count

	Loads  []float64      // by slot
	Names  map[int]string // by slot: the key or hash tag that has most of its load
	Owners []int          // by slot: an index of Nodes, or a negative number
	// Guessed says that Owners is known only for the slots with load, so no ranges are shown.
	Guessed bool
	// OwnersBefore is like Owners, before a migration. It is nil if no slot moves.
	OwnersBefore []int

	Nodes   []SlotOwner
	Joined  int    // how many of the last Nodes got their slots only by the migration, and so have no bar
	Fullest int    // the index of the node that is highlighted
	Cause   string // of its load, in a few words; only Text shows it, instead of Finding
	// Planned says that the nodes have Before and Fair. Otherwise they are compared with their mean.
	Planned bool
}

// SlotOwner is a node of a Slots chart.
type SlotOwner struct {
	Name   string
	Load   float64
	Before float64 // its load before a plan
	Fair   float64 // the load that the plan aims at; 0 if the node leaves
}

// Caption implements human.Chart.
func (c Slots) Caption() string { return c.Title }

func (c Slots) format(load float64) string {
	if c.InBytes {
		return human.Bytes(load)
	}
	return human.Count(int64(math.Round(load)))
}

func (c Slots) nodesLoad() float64 {
	return lists.SumOf(c.Nodes, func(n SlotOwner) float64 { return n.Load })
}

// labels returns the names of the nodes, shortened to some columns.
func (c Slots) labels(columns int) []string {
	return cutNodeNames(lists.Map(c.Nodes, func(n SlotOwner) string { return n.Name }), columns)
}

// share returns a node's load as a percentage of that of all nodes.
func (c Slots) share(load float64) string { return human.Percent(load / c.nodesLoad()) }

// fair returns the load with which a node's is compared.
func (c Slots) fair(n SlotOwner) float64 {
	if c.Planned {
		return n.Fair
	}
	return c.nodesLoad() / float64(len(c.Nodes)-c.Joined)
}

// leftOut stands for the nodes between the extremes in the result of Slots.listed.
const leftOut = -1

// listed returns the indices of the nodes that get a bar. If all fit into maxRows, they
// keep their order. Otherwise extremeRows rows hold the fullest, leftOut, and the emptiest.
func (c Slots) listed(maxRows, extremeRows int) []int {
	order := make([]int, len(c.Nodes)-c.Joined)
	for i := range order {
		order[i] = i
	}
	if len(order) <= maxRows {
		return order
	}
	fullness := func(i int) float64 {
		n := c.Nodes[i]
		if c.Planned {
			return n.Before / n.Fair // infinite for a node that leaves
		}
		return n.Load
	}
	order = slices.DeleteFunc(order, func(i int) bool { return i == c.Fullest })
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(fullness(b), fullness(a)) })
	emptiest := extremeRows / 3
	return slices.Concat([]int{c.Fullest}, order[:extremeRows-emptiest-2], []int{leftOut}, order[len(order)-emptiest:])
}

// leftOutText describes the row leftOut among the listed rows.
func (c Slots) leftOutText(listed []int) string {
	return "… " + human.Count(len(c.Nodes)-c.Joined-len(listed)+1) + " nodes in between"
}

// slotColumn is a run of neighbouring slots that share one column of the picture.
type slotColumn struct {
	first, end int // end is the first slot of the next column
	hottest    int // the first of its slots with the largest load
	peak, mean float64
}

// columns divides the slots into columns of equal width, at most the given number. Each
// keeps its hottest slot, which an average would hide.
func (c Slots) columns(most int) (columns []slotColumn) {
	each := 1
	for each*max(most, 1) < len(c.Loads) {
		each *= 2
	}
	for first := 0; first < len(c.Loads); first += each {
		loads := c.Loads[first:min(first+each, len(c.Loads))]
		peak := slices.Max(loads)
		columns = append(columns, slotColumn{
			first: first, end: first + len(loads), hottest: first + slices.Index(loads, peak),
			peak: peak, mean: lists.Sum(loads) / float64(len(loads)),
		})
	}
	return columns
}

// usedPeaks returns the peaks of the columns that have any load.
func usedPeaks(columns []slotColumn) []float64 {
	peaks := lists.Map(columns, func(c slotColumn) float64 { return c.peak })
	return slices.DeleteFunc(peaks, func(peak float64) bool { return !(peak > 0) })
}

// A slot is hot if it has hotFactor times the median column's peak, which random hashing
// of equal keys hardly ever gives, or if it has hotShare of all load.
const (
	hotFactor   = 5
	hotShare    = 0.02
	maxHotSlots = 3
)

// hotSlots returns the slots that deserve a label, the hottest first.
func (c Slots) hotSlots(columns []slotColumn) (hot []int) {
	peaks := usedPeaks(columns)
	if len(peaks) == 0 {
		return nil
	}
	least := min(hotFactor*lists.Median(peaks), hotShare*lists.Sum(c.Loads))
	for s, load := range c.Loads {
		if load > 0 && load >= least {
			hot = append(hot, s)
		}
	}
	slices.SortStableFunc(hot, func(a, b int) int { return cmp.Compare(c.Loads[b], c.Loads[a]) })
	return hot[:min(len(hot), maxHotSlots)]
}
