package command

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"slotbench/internal/redis/slot"
)

// TestSortSeesOneMoment runs SORT with BY keys in many slots while another client
// changes all of them together. SORT must never see a mixture of old and new
// values.
func TestSortSeesOneMoment(t *testing.T) {
	b := newTestContext(t, nil)
	const elements, rounds = 20, 300
	var push strings.Builder
	var orders [2]strings.Builder // two MSET commands: the weights rise in one, and fall in the other
	for i := range elements {
		fmt.Fprintf(&push, " %d", i)
		fmt.Fprintf(&orders[0], " w%d %d", i, i)
		fmt.Fprintf(&orders[1], " w%d %d", i, -i)
	}
	b.run("RPUSH l" + push.String())
	b.run("MSET" + orders[0].String())
	b.runToEnd("SORT l BY w*")
	rising := string(b.Out)
	b.runToEnd("SORT l BY w* DESC")
	falling := string(b.Out)

	var writer sync.WaitGroup
	stop := make(chan struct{})
	other := &testContext{t, b.NewContext(b.NewStats())}
	other.Client, other.NowMillis = &Client{Proto: 2, Authenticated: true, Resume: func() {}}, b.NowMillis
	writer.Go(func() {
		for i := 0; ; i++ {
			select {
			case <-stop:
				return
			default:
				other.run("MSET" + orders[i%2].String())
			}
		}
	})
	for range rounds {
		b.runToEnd("SORT l BY w*")
		if string(b.Out) != rising && string(b.Out) != falling {
			t.Errorf("SORT replied %q, want the order set by one of the two MSETs", b.Out)
			break
		}
	}
	close(stop)
	writer.Wait()
}

// TestSortNeedsMoreSlots checks that SORT reads BY keys in other slots and
// releases those slots afterwards. It also checks that lockMore can lock all
// slots.
func TestSortNeedsMoreSlots(t *testing.T) {
	b := newTestContext(t, nil)
	b.run("RPUSH l 1 2 3")
	b.run("MSET w1 3 w2 2 w3 1")
	b.runToEnd("SORT l BY w*")
	if want := "*3\r\n$1\r\n3\r\n$1\r\n2\r\n$1\r\n1\r\n"; string(b.Out) != want {
		t.Errorf("SORT replied %q, want %q", b.Out, want)
	}
	if n := len(b.slots); n != 0 {
		t.Errorf("%d slots are still held after SORT, want 0", n)
	}
	c := b.Context
	c.detached = true
	c.Args, c.Command = words("SORT l BY w* GET w*"), c.byName["sort"]
	c.slots = append(c.slots[:0], lockedSlot{slot: c.Store.Count().Of([]byte("l"))})
	c.holdSlots()
	c.lockMore(slices.Collect(slot.In([]slot.Range{{Last: slot.Slot(c.Store.Count() - 1)}})))
	if len(c.slots) != int(c.Store.Count()) || c.Table != c.tableOf(c.Slot) {
		t.Error("after lockMore, not all slots are held or c.Table is stale")
	}
	c.release()
}
