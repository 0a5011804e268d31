package patterns

import (
	"fmt"
	"strings"

	"slotbench/internal/text/human"
	"slotbench/internal/text/plot"
)

// PageSections returns two sections for a page: the tree as a treemap, and as an
// outline to whose rows the boxes link.
func (r *Report) PageSections() (treemap, outline human.Section) {
	var ids int
	tiles, rows := tilesAndRows(r.Tree, "", &ids)
	picture := plot.Treemap{Title: "Key patterns by share", Description: "The larger a box, the more its key pattern takes.", Tiles: tiles}
	treemap = human.Section{Only: human.OnPage, Pictures: []human.Picture{{Image: picture}}}
	heads := []string{"names begin with", "share", "keys", "each", "never expire"}
	return treemap, human.Section{Title: "All key patterns", Outline: &human.Outline{Heads: heads, Rows: rows}}
}

// tilesAndRows converts the nodes of a group. ids counts the rows so far.
func tilesAndRows(nodes []*Node, group string, ids *int) (tiles []plot.Tile, rows []human.OutlineRow) {
	for _, n := range nodes {
		*ids++
		row := human.OutlineRow{ID: fmt.Sprintf("k%d", *ids), Cells: []string{n.Name, n.ShareText(), n.KeysText(), n.Each(), n.Never()}}
		tile := plot.Tile{
			Name: strings.TrimPrefix(n.Name, group), Value: human.Percent(n.Share), Detail: human.Count(n.Keys),
			Note: n.describe(), Link: row.ID, Weight: float64(n.weight),
		}
		if each := n.Each(); each != "" {
			tile.Detail += " × " + each
		}
		tile.Tiles, row.Rows = tilesAndRows(n.Kinds, n.Name, ids)
		tiles = append(tiles, tile)
		rows = append(rows, row)
	}
	return tiles, rows
}

// describe returns a one-line summary of this kind of key.
func (n *Node) describe() string {
	text := fmt.Sprintf("%s: %s, %s", n.Name, human.Percent(n.Share), human.Counted(n.Keys, "key"))
	if each := n.Each(); each != "" {
		text += ", " + each + " each"
	}
	if e := n.ErrorText(); e != "" {
		text += ", ± " + e
	}
	if never := n.Never(); never != "" {
		text += ", " + never + " never expire"
	}
	return text
}
