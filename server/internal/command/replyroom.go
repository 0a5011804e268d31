package command

import "runtime"

// growReply returns a reply's buffer with room for size bytes in all. ok is false if the process has
// no room for that.
//
// Go ends a process whose address space is used up, however much of it is garbage. And each
// client's reply may be within its limit while their sum is not. So if address space is
// scarce, large buffers are allocated one at a time, and only within the heap's budget.
func (d *Dispatcher) growReply(out []byte, size int) (_ []byte, ok bool) {
	if d.arena != nil && d.arena.HeapBudget() > 0 {
		d.growingReply.Lock()
		defer d.growingReply.Unlock()
		fits := func() bool { return readMemory().allocated+int64(size) <= d.arena.HeapBudget() }
		if !fits() {
			runtime.GC()
		}
		if !fits() {
			return out, false
		}
	}
	return append(make([]byte, 0, size), out...), true
}
