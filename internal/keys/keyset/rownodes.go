package keyset

import (
	"bufio"
	"context"
	"encoding/csv"
	"errors"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/unpack"
	"slotbench/internal/keys/inventory"
	"slotbench/internal/redis/slot"
)

// nodesOfRows applies readRowNodes to a file. It leaves alone what can be read only once.
func nodesOfRows(ctx context.Context, v *inventory.Inventory, path string) (nodes []string) {
	if info, err := os.Stat(path); path == "-" || err != nil || !info.Mode().IsRegular() {
		return nil
	}
	ctx, enough := context.WithCancel(ctx)
	defer enough()
	_ = eachFile(ctx, member{name: path}, &Options{Inventory: v}, func(_ member, file *unpack.File) error { // the real reading reports errors
		defer enough()
		text, _ := unpack.TextReader(file.Reader, sniffBytes)
		nodes = readRowNodes(ctx, text)
		return nil
	})
	return nodes
}

// readRowNodes returns the node of each slot in a table of RowColumns, and "" for a slot without rows. It
// returns nil for any other text, and if a row has no node or contradicts another.
func readRowNodes(ctx context.Context, text *bufio.Reader) []string {
	head, _ := text.Peek(sniffBytes)
	line, _, _ := firstLine(head)
	at := slices.IndexFunc(allSeparators, func(separator byte) bool { return areRows(line, separator) })
	if at < 0 {
		return nil
	}
	rows := csv.NewReader(text)
	rows.Comma = rune(allSeparators[at])
	rows.ReuseRecord = true
	header, _ := rows.Read() // after an error, it lacks the columns
	names := lists.Map(header, columnName)
	slotAt, nodeAt := slices.Index(names, "slot"), slices.Index(names, "node")
	nodes := make([]string, slot.DefaultCount)
	for slotAt >= 0 && nodeAt >= 0 && ctx.Err() == nil {
		row, err := rows.Read()
		if errors.Is(err, io.EOF) {
			return nodes
		} else if err != nil {
			return nil
		}
		number, err := strconv.ParseUint(row[slotAt], 10, 16)
		node := strings.TrimPrefix(row[nodeAt], "'") // as human.SheetText writes it
		if err != nil || number >= uint64(len(nodes)) || node == "" || (nodes[number] != "" && nodes[number] != node) {
			return nil
		}
		if nodes[number] == "" {
			nodes[number] = strings.Clone(node) // without the rest of its row
		}
	}
	return nil
}
