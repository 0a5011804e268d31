package keyset

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"slotbench/internal/lists"
)

// readRESP reads keys in the Redis protocol. Every bulk string is a key, except
// the cursors in answers to SCAN.
func (in *input) readRESP(ctx context.Context, _ *Options, workers []*worker) error {
	r := &respKeys{protocol: protocol{in: in.reader}, most: MaxKeyBytes}
	if workers[0].visit != nil {
		r.most = MaxLineBytes // the visitor needs the whole key
	}
	r.conveyor = convey(workers, func(w *worker, b *batch) {
		from := 0
		for i := range b.items {
			key := b.text[from:b.items[i].end]
			w.addKey(key)
			from = b.items[i].end
		}
		for _, l := range b.long {
			w.addLongKey(l)
		}
	})
	defer r.conveyor.end()
	defer func() {
		r.commit()
		in.note.Lines = r.keys
	}()
	for {
		began := r.offset
		head, err := r.protocol.line()
		if errors.Is(err, io.EOF) {
			if r.owed > 0 {
				return fmt.Errorf("offset %d: %w of an array: %d elements are missing", began, errWithin, r.owed)
			}
			return nil
		}
		if err == nil {
			err = r.element(head)
		}
		if err != nil {
			return fmt.Errorf("offset %d: %w", began, err)
		}
		if r.held {
			continue // the element stays in the text until it is certain to be a key
		}
		if err := r.conveyor.pass(ctx); err != nil {
			return err
		}
	}
}

// respKeys collects the keys of a stream in the Redis protocol.
type respKeys struct {
	protocol
	conveyor *conveyor
	keys     int64
	most     uint64 // the length up to which a key is held in memory
	owed     uint64 // the number of elements that are still missing in arrays
	// An answer to SCAN is an array with two elements: the cursor, which is
	// a number, and an array of keys. In other arrays, a number as the
	// first element is a key. The second element decides this. pair is set
	// at the beginning of an array with two elements. held is set while the
	// first element waits for the decision.
	pair, held bool
}

// element reads the element that begins with a line.
func (r *respKeys) element(head []byte) error {
	if len(head) == 0 || bytes.IndexByte([]byte("*~>%$:+-_#,"), head[0]) < 0 {
		return fmt.Errorf("no element of the Redis protocol begins with %s", snippet(head))
	}
	if r.held && head[0] == '*' { // the waiting element was the cursor of SCAN, and is dropped
		r.conveyor.at.text, r.held = r.conveyor.at.text[:r.committed()], false
	}
	r.commit()
	first := r.pair
	r.pair = r.owed == 0 && string(head) == "*2"
	r.owed = lists.AddUp(r.owed-min(r.owed, 1), promised(head))
	if head[0] != '$' || string(head) == "$-1" {
		return nil // the element is an array of keys, or not a key
	}
	length, err := amount(head[1:])
	switch {
	case err != nil:
	case length > r.most:
		err = fmt.Errorf("longer than %d bytes", r.most)
	case length > MaxLineBytes:
		var l *longLine
		if l, err = r.long(length); err == nil {
			r.conveyor.at.long = append(r.conveyor.at.long, l)
			r.keys++
			return nil
		}
	default:
		r.text = r.conveyor.at.text
		err = r.bulk(length, MaxLineBytes)
	}
	if err != nil {
		return fmt.Errorf("a key of %s bytes: %w", head[1:], err)
	}
	r.conveyor.at.text = r.text
	r.held = first && isNumber(r.text[r.committed():])
	if !r.held {
		r.add()
	}
	return nil
}

// committed returns the length of the text without an element that waits for
// the decision. All of this text belongs to keys.
func (r *respKeys) committed() int {
	items := r.conveyor.at.items
	if len(items) == 0 {
		return 0
	}
	return items[len(items)-1].end
}

// commit counts the waiting element as a key.
func (r *respKeys) commit() {
	if r.held {
		r.add()
		r.held = false
	}
}

func (r *respKeys) add() {
	r.conveyor.at.items = append(r.conveyor.at.items, item{end: len(r.conveyor.at.text)})
	r.keys++
}

// promised returns the number of elements that follow the first line of an
// array, a set or a map. It returns 0 for other elements.
func promised(head []byte) uint64 {
	if bytes.IndexByte([]byte("*~>%"), head[0]) < 0 {
		return 0
	}
	n, err := amount(head[1:])
	switch {
	case err != nil: // a null array has the length -1
		return 0
	case head[0] == '%':
		return lists.AddUp(n, n)
	}
	return n
}
