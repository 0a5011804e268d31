package keycopy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/known"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/text/human"
	"slotbench/targets/nodes"
)

// The limits for the end of a copy.
const (
	settleTries = 5                     // how often lost keys are copied again
	firstLook   = time.Millisecond      // the pause between two looks at the servers doubles from this
	lastLook    = 50 * time.Millisecond // to this
	quietWait   = 2 * time.Second       // a longer wait is reported
	// quickAudit is the longest time for which it is worth asking the target for
	// every key while clients wait.
	quickAudit = 20 * time.Millisecond
)

// An ending is a way in which a copy ends.
type ending struct {
	// source returns the facts about a source whose clients are to switch. It is
	// nil otherwise.
	source func(context.Context) (*sourceFacts, error)
	// paused is set while the source holds its writes. Nothing slow is begun then.
	paused bool
	// hurried is set if somebody waits for the result. A target that others write
	// to, and whose keys took long to check, is then checked by a sample.
	hurried bool
	// timeout is how long servers may be unreachable, as during a failover.
	timeout time.Duration
}

// errNotNow is the error for a pause of the source that cannot end in a switch.
type errNotNow struct{ finding }

func (e errNotNow) Error() string { return e.text }

// doneCheck is one attempt to establish that a copy is done.
type doneCheck struct {
	ending
	c       *copying
	written map[string]int64 // replication offset of each node of the target after the last write
	audited bool             // the target has been asked for every key
	renewed bool             // the source has been asked for the keys that have expired on the target
	silent  map[string]bool  // replicas that do not say what they hold; only their offsets count
	rereads int

	waitsFor finding // the last finding that it has waited for
	since    time.Time
	told     bool
}

// establish is the only way to the end of a successful copy. It reads the
// servers, lets judgeDone decide, and applies the remedies:
//
//	read facts ─► judgeDone ─► no findings: done
//	    ▲             ├──────► no remedy: Incomplete
//	    └─────────────┘ wait, copy again, ask for each key, or compare values
func (c *copying) establish(ctx context.Context, from Source, e ending) error {
	q := &doneCheck{ending: e, c: c, written: map[string]int64{}, silent: map[string]bool{}}
	q.audited = e.hurried && c.keyCount.shared && c.keyCount.auditTook > quickAudit
	for answered := time.Now(); ; {
		f, err := q.readFacts(ctx)
		if err == nil {
			found := judgeDone(f)
			if len(found) == 0 {
				return nil
			}
			err = q.act(ctx, from, found)
		}
		switch {
		case err == nil:
			answered = time.Now()
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case !isTemporary(err) || time.Since(answered) >= e.timeout:
			return err
		default:
			_ = await.Pause(ctx, retryPause)
		}
	}
}

// act applies the first remedy. It returns an error if there is none.
func (q *doneCheck) act(ctx context.Context, from Source, found findings) (err error) {
	next, ok := found.next()
	if !ok {
		return found.failure(noRemedy)
	}
	if q.paused && !slices.Contains([]remedy{awaitReplicas, awaitStream, askByName}, next.remedy) {
		if next.remedy == copyAgain {
			next.text = "keys must be copied again"
		}
		return errNotNow{next}
	}
	switch next.remedy {
	case copyAgain:
		if q.rereads == settleTries {
			return found.failure(copyAgain)
		}
		q.audited = false
		q.renewed = false
		clear(q.written)
		if err = q.c.rereadStale(ctx, from); err == nil {
			q.rereads++
		}
	case askByName:
		err = q.c.audit(ctx)
		q.audited = err == nil
	case compareValues:
		q.audited = false
		err = q.c.verifyAll(ctx, from)
	case askSource:
		clear(q.written)
		err = q.c.copyRenewed(ctx)
		q.renewed = err == nil
		q.audited = false
	default:
		if !q.wait(ctx, next) {
			return found.failure(next.remedy)
		}
		return nil
	}
	q.waitsFor = finding{}
	return err
}

// wait waits a moment for a finding to pass. It reports false if the finding has
// lasted too long.
func (q *doneCheck) wait(ctx context.Context, f finding) bool {
	if f.remedy != q.waitsFor.remedy || f.timeout != q.waitsFor.timeout || f.left < q.waitsFor.left {
		if f.remedy == awaitReplicas && q.waitsFor.remedy != awaitReplicas {
			q.c.hurryReplicas(ctx)
		}
		q.since = time.Now()
	}
	q.waitsFor = f
	waited := time.Since(q.since)
	if waited > quietWait && !q.told {
		q.told = true
		problem, _, _ := strings.Cut(f.text, ". ")
		q.c.tell(fmt.Sprintf("waiting up to %v: %s", f.timeout, problem))
	}
	if waited > f.timeout {
		return false
	}
	_ = await.Pause(ctx, min(max(firstLook, waited), lastLook))
	return true
}

// hurryReplicas makes the target's primaries ask their replicas for their
// offsets, which replicas otherwise report once a second. A WAIT for more
// replicas than there are does that. Its reply does not matter.
func (c *copying) hurryReplicas(ctx context.Context) {
	for _, p := range c.target.primaries {
		if replicas, _ := p.replicas.Get(); len(replicas) > 0 {
			c.hurrying.Go(func() { _, _ = c.to.all.Do(ctx, p.index, "WAIT", len(replicas)+1, 1) })
		}
	}
}

// keptFacts returns the facts about keys that stay on the target although the source lacks them.
func (c *copying) keptFacts() *facts {
	return &facts{surplus: c.surplus, lost: c.lost, back: c.back, unproved: c.unproved, line: c.CommandLine, deleteFlags: c.deleteFlags()}
}

// readFacts asks the servers. It asks the source last, so that its pause has
// lasted through everything else.
func (q *doneCheck) readFacts(ctx context.Context) (f *facts, err error) {
	c := q.c
	f = c.keptFacts()
	f.unread = c.unreadSlots()
	f.cut = c.to.cut.tally()
	if !c.DryRun { // which has warned of it
		f.leftBehind = c.refuseOtherDatabases(c.count.OtherDBs.Load())
	}
	f.refused = lists.SumOf(c.refusals(), func(r Refusal) int64 { return r.Keys })
	if c.count.Seen.Load() == 0 && !c.Follow {
		f.elsewhere = c.count.OtherDBs.Load()
	}
	if !c.DryRun {
		if f.target, err = q.readTarget(ctx); err != nil {
			return nil, err
		}
		if err := c.observeSource(ctx); err != nil {
			return nil, err
		}
	}
	if q.source != nil {
		if f.source, err = q.source(ctx); err != nil {
			return nil, err
		}
	}
	f.stale = c.stale
	f.interrupted = context.Cause(ctx)
	return f, nil
}

var errCounts = errors.New("its numbers of keys and writes are not what the copy expects")

// readTarget asks the target for its nodes, replicas and keys.
func (q *doneCheck) readTarget(ctx context.Context) (*targetFacts, error) {
	c := q.c
	unsure, err := c.observeTarget(ctx)
	if err != nil {
		return nil, err
	}
	t := &targetFacts{verified: c.verified, mustVerify: c.Verify || !unsure.isEmpty(), shared: c.shared}
	t.lapsed = !q.renewed && c.mayHaveLapsed()
	t.assumeReplicated = slices.Contains(c.Assume, AssumeReplicated)
	for _, p := range c.target.primaries {
		written, marked := q.written[p.Node]
		if !marked || written > p.Offset {
			written = p.Offset
			q.written[p.Node] = written
		}
		n := targetNode{addr: p.Node, isPrimary: p.isPrimary, evicted: c.target.evictions(&p), written: written, replicas: p.replicas}
		if c.wantsAny(p.Slots.ranges()) {
			n.diskFault = c.to.all.CheckSaves(ctx, p.index, p.info)
		}
		if n.diskFault != nil && !errors.Is(n.diskFault, nodes.ErrCannotSave) {
			return nil, fmt.Errorf("target: %w", n.diskFault)
		}
		t.nodes = append(t.nodes, n)
	}
	if !q.paused && !t.assumeReplicated && !c.to.product.LagInEntries {
		q.findShortfalls(ctx, t)
	}
	if t.absent, err = c.absentReplicas(ctx); err != nil {
		return nil, err
	}
	switch {
	// A client may have deleted as many keys as it has created. While the source is
	// paused, there is no time to find that out.
	case c.keyCount.agrees(c.countKeys(ctx)) && (q.paused || known.Same(c.keyCount.writes, c.countWrites(ctx))):
		t.present = known.Is(true)
	case q.audited: // others change the target
		present, err := c.spotCheck(ctx)
		if err != nil {
			return nil, err
		}
		t.present = known.Is(present)
	default:
		t.present = known.Not[bool](errCounts)
	}
	return t, nil
}

// absentReplicas returns how many replicas of the target are not connected,
// although they were during the copy, or the cluster takes them to be well.
func (c *copying) absentReplicas(ctx context.Context) (int, error) {
	expected := c.target.peakReplicas
	if c.to.access.Cluster {
		view, err := c.to.all.FirstView(ctx)
		if err != nil {
			return 0, fmt.Errorf("target: %w", err)
		}
		listed := slices.DeleteFunc(view.Replicas, func(r clusternodes.Replica) bool {
			return !slices.ContainsFunc(c.target.primaries, func(p primary) bool {
				_, unknown := p.replicas.Get()
				return p.ID == r.Of && unknown == nil
			})
		})
		expected = max(expected, len(listed))
		down := 0
		for _, s := range view.Statuses {
			if slices.Contains(s.Flags, "fail") && !slices.Contains(s.Flags, "master") {
				down++
			}
		}
		if down > 0 {
			c.warn(replicaFailed.Newf("the target's cluster has marked %s as failed: a replica gets the keys only when it is back",
				human.Counted(down, "replica")))
		}
	}
	return max(0, expected-len(c.target.connected())), nil
}
