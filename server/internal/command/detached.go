package command

// SetBytesIn sets the size of the received command. Call it before RunDetached.
func (c *Context) SetBytesIn(bytesIn int) { c.bytesIn = bytesIn }

// Groups reports whether a client's next command may leave the loop together with the
// one for which Run has just returned Detached. It would pass the same checks.
func (c *Context) Groups(next [][]byte) bool {
	cmd, _ := c.find(next)
	return cmd == c.Command && cmd.Grouped && cmd.arityOK(len(next))
}

// RunDetached runs a command for which Run has returned Detached. Call it on a
// goroutine of its own, not on an event loop.
func (c *Context) RunDetached() {
	c.Command, _ = c.find(c.Args)
	c.Failed, c.detached, c.replyAt, c.group.exact = false, true, len(c.Out), true
	c.asking = c.Client.Asking
	c.Client.Asking = false
	flags := c.Command.Flags
	if c.Client.tx != nil && c.Command == c.execCommand {
		flags |= c.Client.tx.flags
	}
	if c.Client.script != nil || c.waitForHandover(flags) {
		c.runOffLoop()
	}
	if c.Failed {
		c.stats.countError(c.ErrorText)
	}
	assertOrder(!c.holdsSlots() && !c.holdsRoaming(), "a command has ended without releasing its locks")
	c.settle()
	c.saveEmptied(true)
	c.dropSkippedReply(c.replyAt)
	c.Publish()
}

// runOffLoop runs the command off the event loop. If a script has begun on the
// event loop, runOffLoop runs the rest of it.
func (c *Context) runOffLoop() {
	switch {
	case c.Client.tx != nil && c.Command == c.execCommand:
		c.exec()
	case c.Client.script != nil:
		c.finishScript()
	case c.Command.Flags&Holding != 0:
		c.runScript()
	case c.Command.Flags&OffLoop == 0:
		c.runHolding()
	case c.Command.Flags&Write != 0:
		c.runUnlockedWrite()
	default:
		c.execute(c.Command)
		c.release() // unlock the slots that the handler has locked
	}
}

// runHolding locks the slots of the command's keys, and runs the command off
// the event loop.
func (c *Context) runHolding() {
	cmd := c.Command
	for {
		if !c.lockSlots(cmd) {
			c.reject(cmd)
			return
		}
		c.takeFooting()
		if c.Router != nil && len(c.KeyPositions) > 0 && !c.routeHere(cmd, c.asking) {
			c.reject(cmd)
			break
		}
		if cmd.Flags&Write != 0 && c.becameReplica() || cmd.Flags&DenyOOM != 0 && c.slotFull() {
			c.reject(cmd)
			break
		}
		ready := make(chan struct{})
		resume := func() { close(ready) }
		if cmd.Flags&(Write|MayWrite) != 0 && (c.awaitKeys(resume) || c.awaitLateHoldFor(cmd, resume)) {
			if !c.awaitReleased(ready) {
				return
			}
			continue
		}
		if cmd.Flags&Holding != 0 {
			c.feedMonitors(cmd) // MONITOR must show the script before the commands that it calls
		}
		nanos := c.execute(cmd)
		c.charge(cmd, nanos, len(c.Out)-c.replyAt)
		break
	}
	c.release()
	c.confirmLease(cmd.Flags)
}

// awaitReleased releases the slots of c, and works like await. If c holds the
// roaming lock, it releases that too, and takes it again afterwards.
func (c *Context) awaitReleased(ready <-chan struct{}) bool {
	c.release()
	if c.holdsRoaming() {
		c.scripting.roaming.unlock(c)
		defer c.scripting.roaming.lock(c, true)
	}
	return c.await(ready)
}

// await waits until ready is closed. It blocks the goroutine, so do not call it
// on an event loop. If the server shuts down first, await replies with an error
// and returns false.
func (c *Context) await(ready <-chan struct{}) bool {
	assertOrder(!c.holdsSlots() && !c.holdsRoaming(), "a command waits for a pause or a migration while it holds a lock")
	select {
	case <-ready:
		return true
	case <-c.Done:
		c.Error("ERR The server is shutting down")
		return false
	}
}
