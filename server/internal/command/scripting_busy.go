package command

import (
	"slices"
	"time"

	"slotbench/server/internal/command/handler"
)

const errBusy = "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE."

// busyAfter returns the value of busy-reply-threshold. If a script runs for
// longer, other clients get the error BUSY. 0 means that this never happens.
func (c *Context) busyAfter() time.Duration {
	if c.Node == nil {
		return 0
	}
	value, _ := c.Node.Settings().Get("busy-reply-threshold")
	millis, _ := handler.ParseInt([]byte(value))
	return time.Duration(max(0, millis)) * time.Millisecond
}

// finishRun runs the rest of a script off the event loop. Meanwhile, SCRIPT KILL
// can end the script. Once busyAfter has elapsed, the script counts as busy.
func (c *Context) finishRun(r *scriptRun) {
	d, s := c.Dispatcher, &c.scripting
	s.mu.Lock()
	s.long[r] = false
	s.anyLong.Store(true)
	s.mu.Unlock()
	if after := c.busyAfter(); after > 0 {
		timer := time.AfterFunc(after, func() { d.markBusy(r) })
		defer timer.Stop()
	}
	r.runner.Finish()
	d.maxmemory.copied.Store(true)
	s.mu.Lock()
	delete(s.long, r)
	s.anyLong.Store(len(s.long) > 0)
	s.mu.Unlock()
}

// markBusy marks a script as busy, unless it has ended. Clients that wait for
// its slots are resumed, and get the error BUSY.
func (d *Dispatcher) markBusy(r *scriptRun) {
	s := &d.scripting
	s.mu.Lock()
	_, runs := s.long[r]
	if runs {
		s.long[r] = true
		if r.root.holdsRoaming() {
			s.roaming.setBusy()
		}
	}
	s.mu.Unlock()
	if runs {
		d.wakeWaiting()
	}
}

// roam takes the s.roaming lock for a script. It returns false if the lock is not
// free.
func (s *scripting) roam(r *scriptRun) bool {
	if !s.roaming.tryLock(r.root) {
		return false
	}
	s.mu.Lock()
	r.roams = true
	if s.long[r] {
		s.roaming.setBusy()
	}
	s.mu.Unlock()
	return true
}

// kill ends all scripts that run off the event loop and have not yet changed
// keys. It returns how many scripts were running off the loop, and how many it
// killed.
func (s *scripting) kill() (running, killed int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for r := range s.long {
		if r.runner.Kill() {
			killed++
		}
	}
	return len(s.long), killed
}

// holds reports whether a busy script has locked one of the given slots. If
// slots is nil, it reports whether there is any busy script.
func (s *scripting) holds(slots []lockedSlot) bool {
	if !s.anyLong.Load() {
		return false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for r, busy := range s.long {
		if !busy {
			continue
		}
		view := r.inner.Store.(*heldSlots)
		if slots == nil || slices.ContainsFunc(slots, func(l lockedSlot) bool { return view.table(l.slot) != nil }) {
			return true
		}
	}
	return false
}

// refusedAsBusy reports whether a command must be refused because a busy script
// has locked a slot that it needs. If so, refusedAsBusy has replied with an
// error.
//
// On a standalone server, a script with undeclared keys may need any slot. If
// such a script is busy, only commands with the flag AllowBusy can run.
func (c *Context) refusedAsBusy(cmd *Command) bool {
	holds := false
	switch {
	case cmd.Flags&AllowBusy != 0:
	case c.alert.Load()&alertBusy != 0:
		holds = true
	case cmd == c.execCommand && c.Client.tx != nil:
		c.transactionSlots(c.Client.tx)
		holds = len(c.slots) > 0 && c.scripting.holds(c.slots)
		c.slots = c.slots[:0]
	case cmd.Flags&AllSlots != 0:
		holds = c.scripting.holds(nil)
	case cmd.First != 0 || cmd.Keys != nil:
		c.WithoutReply(func() { holds = c.findSlots(cmd) && len(c.slots) > 0 && c.scripting.holds(c.slots) })
		c.slots = c.slots[:0]
	}
	if holds {
		c.Error(errBusy)
	}
	return holds
}
