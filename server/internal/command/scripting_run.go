package command

import (
	"bytes"
	"cmp"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"

	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/script"
	"slotbench/server/internal/store"
)

// scripting holds the scripts of a Dispatcher.
type scripting struct {
	engine     *script.Engine
	wide       *regexp.Regexp // matches the source of scripts that need all slots
	allowDebug atomic.Bool    // scripts may call DEBUG

	roaming roaming

	mu sync.Mutex
	// long holds the scripts that run off the event loop. The value is true if
	// the script is busy; other clients then get a BUSY error.
	long    map[*scriptRun]bool
	anyLong atomic.Bool // long is not empty; read without the lock
}

// versionNumber is Version as scripts read it from redis.REDIS_VERSION_NUM.
const versionNumber = 0x0007000f

func (s *scripting) open(d *Dispatcher) {
	s.engine = script.NewEngine(script.Config{
		Clock: d.Clock, Done: d.Done, Version: Version, VersionNumber: versionNumber,
		MemoryBytes: int64(d.LongestValue()),
	})
	s.wide = wideCommands(d.all)
	s.long = make(map[*scriptRun]bool)
	s.roaming.open(func(busy bool) { d.setAlert(alertBusy, busy && d.Router == nil) })
}

// scriptRun is one run of a script. Later runs reuse the struct. Most
// scripts begin on the event loop. If a script runs for a long time, it
// continues on another goroutine, and its slots stay locked:
//
//	startScript -> done
//	      \-> off the loop: finishScript -> done
//
// Other scripts run off the event loop from the beginning, in runScript.
type scriptRun struct {
	owner          *Context // the context that runs the script's command
	root           *Context // the outermost context: owner, or that of the transaction around the script
	inner          *Context // the context that runs the commands
	loopOwner      *Context // used as owner by a script that begins on the event loop
	runner         *script.Runner
	script         *script.Script
	client         Client
	lastError      string // last error returned by a command that the script called; "": none
	flags          Flags  // MayWrite or ReadOnly
	roams          bool   // this run has taken the scripting.roaming lock, and releases it
	all            bool   // all slots are locked
	needsMoreSlots bool   // the script must restart, since it needs more slots
}

// startScript begins a script on the event loop. If the script does not end
// soon, the result is Detached.
func (c *Context) startScript(cmd *Command) Outcome {
	job, ready, ok := c.scriptJob()
	if ready && !ok {
		return c.failUnstarted()
	}
	if !ready || job.Script.Wide.Load() {
		return Detached
	}
	if c.spareScript == nil {
		c.spareScript = &scriptRun{loopOwner: c.NewContext(c.stats)}
	}
	owner := c.spareScript.loopOwner
	roams := c.roams(job)
	if roams && !c.scripting.roaming.tryLock(owner) {
		return Detached
	}
	r, o := c.prepareRun(cmd)
	if r == nil {
		if roams {
			c.scripting.roaming.unlock(owner)
		}
		if o == Done {
			c.occupied.passTurn(c.Slot)
		}
		return o
	}
	r.roams = roams
	return c.startRun(r, job)
}

// failUnstarted must be called when scriptJob has replied with an error. If the
// script's keys are on another node, a redirection replaces the error.
// Otherwise, the call counts as failed and MONITOR shows it, as in Redis.
func (c *Context) failUnstarted() Outcome {
	refusal := c.ErrorText
	c.Out = c.Out[:c.replyAt]
	if o, elsewhere := c.redirected(c.Command); elsewhere {
		return o
	}
	c.Error(refusal)
	c.feedMonitorsAlways(c.Command)
	c.commands++
	c.stats.calls[c.Command.id].Calls.Add(1)
	c.stats.calls[c.Command.id].Failed.Add(1)
	return Done
}

// roams reports whether a script may use keys that it does not declare. It then
// needs the scripting.roaming lock.
func (c *Context) roams(job script.Job) bool {
	return job.Script.Roams.Load() || c.Router == nil && len(job.Keys) == 0
}

// prepareRun locks the slots of a script and prepares its run on the event
// loop. If the script cannot run here, r is nil, and o is the result for the
// event loop.
func (c *Context) prepareRun(cmd *Command) (r *scriptRun, o Outcome) {
	if !c.lockSlots(cmd) {
		return nil, c.lockFailed(cmd)
	}
	c.takeFooting()
	if c.Router != nil && len(c.KeyPositions) > 0 && !c.routeHere(cmd, c.asking) {
		c.reject(cmd)
		c.release()
		return nil, Done
	}
	if cmd.Flags&MayWrite != 0 && (c.awaitFlight() || c.awaitPreserved() || c.awaitLateHoldFor(cmd, c.Client.Resume)) {
		c.release()
		return nil, Parked
	}
	r = c.spareScript
	c.spareScript = nil
	owner := r.loopOwner
	owner.stats, owner.NowMillis, owner.Random, owner.asking, owner.detached = c.stats, c.NowMillis, c.Random, c.asking, false
	owner.Client, owner.Command, owner.slots = c.Client, cmd, append(owner.slots[:0], c.slots...)
	owner.ownFooting = *c.footing
	return r, Done
}

// startRun starts a script. The slots that c has locked now belong to the
// script.
func (c *Context) startRun(r *scriptRun, job script.Job) Outcome {
	c.feedMonitorsAlways(r.loopOwner.Command)
	done := r.start(r.loopOwner, job, &c.Call)
	if !done {
		c.slots, c.Table = c.slots[:0], nil // the script unlocks the slots when it ends
		r.loopOwner.Client, r.loopOwner.detached, r.inner.detached = &r.client, true, true
		c.occupy(r.loopOwner.lockedView.slots)
		c.Client.script = r
		return Detached
	}
	c.slots = append(c.slots[:0], r.loopOwner.lockedView.slots...) // the script may have locked further slots
	needsMoreSlots := r.end(c)
	c.spareScript = r
	c.release()
	c.occupied.passTurn(c.Slot)
	if needsMoreSlots {
		return Detached
	}
	return Done
}

// finishScript runs the rest of a script that has left the event loop.
func (c *Context) finishScript() {
	r := c.Client.script
	c.Client.script = nil
	c.finishRun(r)
	c.slots = append(c.slots[:0], r.loopOwner.lockedView.slots...)
	needsMoreSlots := r.end(c)
	r.drop()
	c.release()
	if needsMoreSlots {
		c.runScript()
		return
	}
	c.confirmLease(c.Command.Flags)
}

// runScript runs a whole script off the event loop. If the script needs more
// slots, it restarts.
func (c *Context) runScript() {
	for {
		job, _, ok := c.scriptJob()
		if !ok {
			c.failUnstarted()
			return
		}
		roams := c.roams(job) || job.Script.Wide.Load()
		if roams && !c.scripting.roaming.lock(c, false) {
			c.Error(errBusy)
			c.reject(c.Command)
			return
		}
		c.restartScript = false
		c.runHolding()
		if roams {
			c.scripting.roaming.unlock(c)
		}
		if !c.restartScript {
			return
		}
	}
}

// eval handles EVAL and similar commands in contexts where a script may run for
// a long time: off the event loop, or in a transaction. The slots are already
// locked.
func eval(c *Context) {
	job, _, ok := c.scriptJob()
	if !ok {
		c.feedMonitorsAlways(c.Command)
		return
	}
	all := job.Script.Wide.Load() && c.mode == Direct
	if all && !c.holdsRoaming() { // another run has just found that the script needs all slots
		c.restartScript = true
		return
	}
	if all && !c.HoldAll() {
		return
	}
	c.feedMonitorsAlways(c.Command)
	r := &scriptRun{all: all}
	if !r.start(c, job, &c.Call) {
		r.inner.detached = c.detached
		c.finishRun(r)
	}
	if c.mode == Direct {
		c.slots = append(c.slots[:0], c.lockedView.slots...) // the script may have locked further slots
		if len(c.slots) == 1 {
			c.Table = c.slots[0].table
		}
	}
	c.restartScript = r.end(c)
	r.drop()
}

// start begins the script. The context `owner` must have locked the script's
// slots, and `call` gets the reply. The result reports whether the script has already ended.
func (r *scriptRun) start(owner *Context, job script.Job, call *handler.Call) (done bool) {
	mode := InScript
	if job.ReadOnly {
		mode = InReadOnlyScript
	}
	if r.runner != nil && r.runner.Stale() {
		r.drop()
	}
	if r.runner == nil {
		r.runner = owner.scripting.engine.Runner()
	}
	r.owner = owner
	r.script = job.Script
	r.client = *owner.Client
	r.needsMoreSlots = false
	r.root = cmp.Or(owner.outer, owner)
	r.flags = MayWrite
	if job.ReadOnly {
		r.flags = ReadOnly
	}
	r.lastError = ""
	r.client.script, r.client.tx, r.client.Reply = nil, nil, ReplyOn
	r.inner = owner.Inner(mode, &r.client)
	r.inner.script, r.inner.nested = r, 0
	r.inner.OutLimit = owner.LongestValueReply() // the client's limit is not for replies that it never gets
	job.Host, job.Out = r, call.Out
	job.ReplyBytes = max(1, call.OutLimit-len(call.Out))
	return r.runner.Start(job)
}

// end must be called when the script has ended. It adds the reply and the
// counters to c. If the script must restart with more slots, end returns
// true and adds no reply.
func (r *scriptRun) end(c *Context) (needsMoreSlots bool) {
	out, failed := r.runner.Take()
	if r.owner != c {
		r.owner.slots = r.owner.lockedView.slots // the changes also concern the slots that the script has not declared
	}
	r.owner.endUnit() // record expired keys that were deleted, even if the script restarts
	c.Client.changed = r.owner.Client.changed
	if r.roams {
		c.scripting.roaming.unlock(r.root)
		r.roams = false
	}
	if r.needsMoreSlots && !r.runner.Wrote() {
		c.Out = c.Out[:c.replyAt]
		return true
	}
	if r.runner.Detached() {
		out = append(c.Out, out...)
	}
	c.Out = out
	c.TooLong = c.TooLong || r.runner.TooLong()
	if failed {
		line, _, _ := bytes.Cut(out[c.replyAt+1:], []byte("\r"))
		c.Failed, c.ErrorText = true, string(line)
		if r.lastError != "" && strings.HasPrefix(c.ErrorText, r.lastError) {
			c.ErrorText = "" // this error was already counted for the command that the script called
		}
	}
	c.Absorb(r.inner)
	if r.owner == c { // c.execute counts this run
		return false
	}
	nanos := r.runner.ElapsedNanos()
	calls := &c.stats.calls[c.Command.id]
	calls.Calls.Add(1)
	calls.addTimed(nanos, 1)
	c.group.since += nanos
	c.noteSlow(c.Command, c.Client, c.Args, nanos)
	c.noteLatency(c.Command, nanos)
	if failed {
		calls.Failed.Add(1)
	}
	c.commands++
	c.Client.Last = c.Command
	c.chargeScript(max(0, nanos-r.inner.nested))
	return false
}

// chargeScript adds the cost of the script itself to the statistics of its
// slots. The cost of the commands that it has called was already added.
func (c *Context) chargeScript(nanos int64) {
	for i, locked := range c.slots {
		use := store.Use{CPUNanos: nanos / int64(len(c.slots))}
		if i == 0 {
			use.BytesIn, use.BytesOut = int64(c.bytesIn), int64(len(c.Out)-c.replyAt)
		}
		locked.table.Charge(use)
	}
}

// drop releases the Lua interpreter of the run.
func (r *scriptRun) drop() {
	r.runner.Release()
	r.runner = nil
}

var _ script.Host = (*scriptRun)(nil)

// Call runs a command for the script, and appends its reply to out.
func (r *scriptRun) Call(args [][]byte, proto int, out []byte) (reply []byte, wrote bool) {
	inner := r.inner
	r.client.Proto = proto
	inner.Out = out
	called := inner.RunInner(args)
	if inner.TooLong {
		inner.Out = out
		inner.TooLong = false
		inner.Errorf("ERR The reply of '%s' is longer than the %d bytes that a script can take", inner.Command.full, inner.LongestValue())
	}
	if inner.Failed {
		r.lastError = inner.ErrorText
	}
	reply = inner.Out
	inner.Out = nil
	if called == Beyond {
		r.beginAgain(inner.Command)
	}
	return reply, called == Ran && inner.Command.Flags&(Write|MayWrite) != 0
}

// beginAgain stops the script because it needs a slot that is not locked. If a
// restart can help, the script then restarts, with all slots locked or with the
// scripting.roaming lock held. A restart is possible only if the script has not
// changed any key.
func (r *scriptRun) beginAgain(cmd *Command) {
	helps := !r.root.holdsRoaming()
	if cmd.Flags&AllSlots != 0 || cmd.Reaches != nil {
		r.script.Wide.Store(true)
		helps = !r.all
	}
	if helps && !r.runner.Wrote() && r.owner.mode == Direct {
		r.needsMoreSlots = true
		r.runner.GiveUp()
	}
}

// Allowed reports whether the user may run a command. This server has a single
// user, who may run all commands. The result `known` reports whether the
// command exists and accepts this number of arguments.
func (r *scriptRun) Allowed(args [][]byte) (allowed, known bool) {
	cmd, _ := r.owner.find(args)
	return cmd != nil, cmd != nil && cmd.arityOK(len(args))
}

// scriptLogger is implemented by a Node that has a log for scripts.
type scriptLogger interface {
	LogScript(level script.LogLevel, line string)
}

// Log writes a line to the log of the node.
func (r *scriptRun) Log(level script.LogLevel, line string) {
	if logger, ok := r.owner.Node.(scriptLogger); ok {
		logger.LogScript(level, line)
	}
}
