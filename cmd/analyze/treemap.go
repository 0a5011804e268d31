package main

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"math"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
)

//go:embed page.html
var pageText string

var page = template.Must(template.New("page").Parse(pageText))

// Dimensions of the treemap. Boxes below the minimum size could not be told apart.
const (
	mapWidth, mapHeight = 1140.0, 560.0 // pixels on a common screen
	leastBox            = 120.0         // square pixels
	leastInside         = 26.0          // pixels for the name of a group above its boxes
	labelWidth          = 46.0
	labelHeight         = 18.0
)

// hues are the colours assigned to the groups in rotation.
var hues = []int{212, 28, 150, 280, 345, 185, 55, 245}

// box is a rectangle in the treemap: one kind of key, or a group of kinds. Its
// position and size are percentages of the enclosing box.
type box struct {
	X, Y, W, H           float64
	Hue                  int
	ID                   string
	Label, Detail, Title string
	Boxes                []box
}

// ShareText returns the share in percent.
func (n *kindNode) ShareText() string { return human.Percent(n.Share) }

// KeysText returns the number of keys.
func (n *kindNode) KeysText() string { return human.Count(n.Keys) }

// Each returns the mean size of the keys, or "".
func (n *kindNode) Each() string {
	if n.Bytes == 0 {
		return ""
	}
	return human.Bytes(n.Bytes / max(n.Keys, 1))
}

// Never returns the share of the keys that never expire, or "".
func (n *kindNode) Never() string {
	if n.total.Dated == 0 {
		return ""
	}
	return human.Percent(shareOf(n.Forever, n.total.Dated))
}

// describe returns a one-line summary of this kind of key.
func (n *kindNode) describe() string {
	text := fmt.Sprintf("%s: %s, %s", n.Name, human.Percent(n.Share), human.Counted(n.Keys, "key"))
	if each := n.Each(); each != "" {
		text += ", " + each + " each"
	}
	if never := n.Never(); never != "" {
		text += ", " + never + " never expire"
	}
	return text
}

// html writes the report as a page with a treemap. The page needs no other file
// and no script.
func (r *report) html(w io.Writer) error {
	view := struct {
		Title  string
		Lead   []human.Line
		Boxes  []box
		Advice []advice
		Tree   []*kindNode
	}{Title: noKeys, Lead: r.lead(), Advice: r.Advice}
	if r.Prefixes != nil {
		view.Title = r.Prefixes.section(1).Title
		view.Tree = r.Prefixes.Tree
		setIDs(view.Tree, 0)
		view.Boxes = boxes(view.Tree, "", mapWidth, mapHeight, -1)
	}
	return page.Execute(w, view)
}

// setIDs numbers the nodes of a tree. last is the number of the node before the
// tree, and the result is the number of the tree's last node.
func setIDs(tree []*kindNode, last int) int {
	for _, n := range tree {
		n.ID = fmt.Sprintf("k%d", last+1)
		last = setIDs(n.Kinds, last+1)
	}
	return last
}

// boxes lays nodes out in an area, the heaviest first. It fills rows along the
// shorter side. Each row gets the number of nodes that keeps the boxes nearly
// square (Bruls, Huizing, van Wijk, "Squarified Treemaps", 2000). group is the
// name of the group around the boxes, and hue its colour. At the top there is
// no group, and hue is -1.
func boxes(nodes []*kindNode, group string, width, height float64, hue int) (all []box) {
	weight := lists.SumOf(nodes, func(n *kindNode) uint64 { return n.weight })
	if weight == 0 || width < 1 || height < 1 {
		return nil
	}
	scale := width * height / float64(weight)
	x, y, w, h := 0.0, 0.0, width, height
	for at := 0; at < len(nodes) && float64(nodes[at].weight)*scale >= leastBox; {
		side, sum, worst, end := min(w, h), 0.0, math.Inf(1), at
		for ; end < len(nodes); end++ {
			more := sum + float64(nodes[end].weight)*scale
			first, last := float64(nodes[at].weight)*scale, float64(nodes[end].weight)*scale
			ratio := max(side*side*first/(more*more), more*more/(side*side*max(last, 1e-9)))
			if ratio > worst {
				break
			}
			sum, worst = more, ratio
		}
		deep, along := sum/side, 0.0
		for ; at < end; at++ {
			long := float64(nodes[at].weight) * scale / deep
			b := box{X: x, Y: y + along, W: deep, H: long}
			if w < h {
				b = box{X: x + along, Y: y, W: long, H: deep}
			}
			along += long
			if b.W*b.H < leastBox {
				continue
			}
			b.fill(nodes[at], group, hue, len(all), len(nodes) == 1)
			b.X, b.Y, b.W, b.H = percent(b.X, width), percent(b.Y, height), percent(b.W, width), percent(b.H, height)
			all = append(all, b)
		}
		if w < h {
			y, h = y+deep, h-deep
		} else {
			x, w = x+deep, w-deep
		}
		if w < 1 || h < 1 {
			break
		}
	}
	return all
}

// fill sets all fields of a box except its position and size. The boxes inside
// inherit its colour, unless the box has no siblings.
func (b *box) fill(n *kindNode, group string, hue, number int, alone bool) {
	b.ID, b.Title, b.Hue = n.ID, n.describe(), hue
	if hue < 0 {
		b.Hue = hues[number%len(hues)]
	}
	if alone {
		hue = -1
	} else {
		hue = b.Hue
	}
	if b.W >= labelWidth && b.H >= labelHeight {
		b.Label = strings.TrimPrefix(n.Name, group) + " " + strings.ReplaceAll(human.Percent(n.Share), " ", "\u00a0")
	}
	if b.H >= 2*labelHeight {
		b.Detail = n.Each()
		if b.Detail != "" {
			b.Detail = " × " + b.Detail
		}
		b.Detail = human.Count(n.Keys) + b.Detail
	}
	if len(n.Kinds) > 0 && b.H > 3*leastInside && b.W > 3*leastInside {
		b.Boxes = boxes(n.Kinds, n.Name, b.W-8, b.H-leastInside, hue)
	}
}

func percent(part, all float64) float64 { return math.Round(part/all*1e4) / 100 }
