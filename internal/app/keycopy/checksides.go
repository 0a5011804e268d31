package keycopy

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/fanout"
	"slotbench/internal/base/known"
	"slotbench/internal/redis/memoryfit"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets/nodes"
)

// checkSides checks source and target before anything is written. It returns an
// error if the copy could not be complete, or would do harm.
func (c *copying) checkSides(ctx context.Context, from Source) (err error) {
	if err := checkServed(ctx, c.to.all, c.to.now.Load(), c.Slots); err != nil {
		return fmt.Errorf("target: %w", err)
	}
	if c.before, err = c.to.all.Stats(ctx); err != nil {
		return fmt.Errorf("target: %w", err)
	}
	if err := c.warnIfDry(c.checkPersistence(ctx)); err != nil {
		return err
	}
	if err := c.warnIfDry(c.checkReplicasVisible(ctx)); err != nil {
		return err
	}
	if _, err := c.compareClocks(ctx, from); err != nil {
		return err
	}
	source, isRunning := from.(running)
	if loaded, isLog := from.(loaded); isLog {
		source = loaded.running
	} else if !isRunning {
		return c.checkFileRoom(from)
	}
	has, to, err := c.readSides(ctx, source)
	if err != nil {
		return err
	}
	if err := refuseSame(has, to); err != nil {
		return err
	}
	if err := c.checkSourceFits(source, has); err != nil {
		return err
	}
	if c.Switch != nil {
		if err := source.checkServed(ctx, c.from); err != nil {
			return fmt.Errorf("source: %w", err)
		}
		if err := c.refuseSwitch(ctx, source); err != nil {
			return err
		}
	} else if err := c.warnIfDry(c.checkDatabases(ctx, source)); err != nil {
		return err
	}
	c.warnAboutEviction(ctx, source, has.infos)
	if err := c.warnIfDry(c.checkRoom(ctx, source, has)); err != nil || !isRunning {
		return err
	}
	mayFollow := c.mayFollowTarget(ctx, has, to)
	if has.identified() && to.identified() && !mayFollow {
		return nil
	}
	return c.refuseSameKeys(ctx, source, has.topology, mayFollow)
}

// checkReplicasVisible returns an error if the copy could not tell at its end whether
// the target's replicas have the keys.
func (c *copying) checkReplicasVisible(ctx context.Context) error {
	if slices.Contains(c.Assume, AssumeReplicated) {
		return nil
	}
	primaries, err := c.to.readPrimaries(ctx)
	for _, p := range primaries {
		if _, hidden := p.replicas.Get(); hidden != nil {
			return errHiddenReplicas(p.Node, hidden, c.CommandLine)
		}
	}
	return err
}

// checkSourceFits returns an error if the source's role, memory or service rules out what the
// options ask for.
func (c *copying) checkSourceFits(source running, from side) error {
	for i, node := range from.topology.Serving() {
		if c.Follow && (source.nodes.Service().Refuses("PSYNC") || from.infos[i].Traits().Refuses("PSYNC")) {
			return errNoPSYNC
		}
		if cost, grave := memoryfit.BacklogCost(node.Addr(), from.infos[i]); cost != "" && c.Follow {
			if grave && !c.AllowEviction {
				return fmt.Errorf("source: %s: raise its maxmemory, or copy without --follow and --switch. %s",
					cost, c.CommandLine.to("accept that", "--allow-eviction"))
			}
			c.warn(sourceFull.New(cost))
		}
		if err := checkInStep(source.nodes, from.infos[i]); err != nil {
			return err
		}
	}
	switch primary := source.nodes.ReplicaOf(); {
	case primary == "":
	case c.Switch != nil:
		return fmt.Errorf("the source is a replica of %s, so it cannot hold the writes: copy from it without --switch, or from its primary", primary)
	default:
		c.warn(sourceIsReplica.Newf("the source is a replica of %s: writes that it has not yet received are not copied", primary))
	}
	return nil
}

// checkInStep returns an error if the source was named as a replica, and is cut off from
// its primary. Its keys may then be old, or missing altogether.
func checkInStep(source *nodes.Nodes, info serverinfo.Info) error {
	if source.ReplicaOf() == "" || info["master_link_status"] == "up" || known.Same(info.IsPrimary(), known.Is(true)) {
		return nil
	}
	return fmt.Errorf("the source is a replica of %s, and does not report master_link_status:up, so it may lack keys: "+
		"wait until it does, copy from its primary, or promote it first", source.ReplicaOf())
}

// checkPersistence returns an error if a node of the target that is to get keys, or one
// of its replicas, cannot write to its disk.
func (c *copying) checkPersistence(ctx context.Context) error {
	t := c.to.now.Load()
	_, err := nodes.AskServing(t, func(i int) (none struct{}, err error) {
		if c.wantsAny(t.Owned(i)) {
			err = c.to.all.CheckPersistence(ctx, i)
		}
		return none, err
	})
	if err != nil {
		return fmt.Errorf("target: %w", err)
	}
	return nil
}

// wantsAny reports whether the copy includes any of the slots.
func (c *copying) wantsAny(ranges []slot.Range) bool {
	for s := range slot.In(ranges) {
		if c.wanted == nil || c.wanted[s] {
			return true
		}
	}
	return false
}

// checkSourceAtEnd records the slots of the source that no node serves. It is
// called at the end of a copy that also followed the source's changes.
func (c *copying) checkSourceAtEnd(ctx context.Context, source running) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), nodes.CallTimeout)
	defer cancel()
	state, err := source.readSlotState(ctx, c.from)
	if err != nil {
		return fmt.Errorf("the source does not answer any more, and the target may lack its last changes: %w", err)
	}
	missed := len(c.unreadSlots()) > 0
	if err := c.noteUnread(ctx, source.nodes, state.owners, nil); err != nil {
		return err
	}
	if missed && len(c.unreadSlots()) == 0 { // they are served now, but were not read
		c.stale = allSlots
	}
	return nil
}

// explainNetworkError returns a network error with an explanation. It names the
// nodes that do not answer, and their slots, which the copy could not finish.
func (c *copying) explainNetworkError(ctx context.Context, from Source, err error) error {
	sides := map[string]*nodes.Nodes{"target": c.to.all}
	if source, isRunning := from.(running); isRunning {
		sides["source"] = source.nodes
	}
	var texts []string
	for name, side := range sides {
		t, err := side.Topology(ctx)
		if err != nil {
			texts = append(texts, "the "+name+" does not answer")
			continue
		}
		answers, _ := nodes.AskServing(t, func(i int) (bool, error) {
			_, err := side.Do(ctx, i, "INFO", "server")
			return err == nil, nil
		})
		for i, node := range t.Serving() {
			if !answers[i] {
				texts = append(texts, fmt.Sprintf("node %s of the %s, which has slots %s, does not answer", node.Addr(), name, slot.Text(t.Owned(i))))
			}
		}
	}
	if len(texts) == 0 { // a server that holds its writes answers INFO
		return fmt.Errorf("%w. The copy is not complete. Start the same command again when all slots are served. "+
			"If the target was the source of a --switch, it is still paused: first send it CLIENT UNPAUSE", err)
	}
	return fmt.Errorf("%w. The copy is not complete: %s. Start the same command again when all slots are served", err, strings.Join(texts, ", "))
}

// checkServed returns an error if a wanted slot is not served by any node of
// the given side.
func checkServed(ctx context.Context, side *nodes.Nodes, t *slot.Topology, wanted *[slot.DefaultCount]bool) error {
	missing, err := side.Unserved(ctx, t, wanted)
	if err != nil {
		return err
	}
	return nodes.UnservedError(missing)
}

// warnAboutEviction warns the user if the source has an LRU or LFU eviction
// policy and would count the copy's reads as accesses.
func (c *copying) warnAboutEviction(ctx context.Context, source running, from []serverinfo.Info) {
	refusals, _ := fanout.Map(ctx, from, fanout.NoTimeout, func(ctx context.Context, i int, info serverinfo.Info) (refusal, _ error) {
		if policy := info["maxmemory_policy"]; strings.HasSuffix(policy, "-lru") || strings.HasSuffix(policy, "-lfu") {
			_, refusal = source.nodes.Do(ctx, i, "CLIENT", "NO-TOUCH", "ON")
		}
		return refusal, nil
	})
	i := slices.IndexFunc(refusals, func(err error) bool { return err != nil })
	if i < 0 {
		return
	}
	why := "it does not support CLIENT NO-TOUCH, which came with Redis 7.2"
	if strings.Contains(refusals[i].Error(), "NOPERM") {
		why = "the user may not send CLIENT NO-TOUCH (ACL SETUSER USER +client|no-touch)"
	}
	c.warn(sourceTouched.Newf("the source evicts keys by LRU or LFU (%s), and the copy will count as an access to every key, because %s",
		from[i]["maxmemory_policy"], why))
}

// side holds the owners of the slots of the source or target, and the INFO of
// each primary by index. The entries of other nodes are nil.
type side struct {
	topology *slot.Topology
	infos    []serverinfo.Info
}

// readSides reads the INFO of all primaries of source and target.
func (c *copying) readSides(ctx context.Context, source running) (from, to side, err error) {
	if from.topology, err = source.nodes.Topology(ctx); err != nil {
		return from, to, err
	}
	from.infos, err = nodes.AskServing(from.topology, func(i int) (serverinfo.Info, error) { return source.nodes.Info(ctx, i) })
	if err != nil {
		return from, to, fmt.Errorf("source: %w", err)
	}
	to.topology = c.to.now.Load()
	to.infos, err = nodes.AskServing(to.topology, func(i int) (serverinfo.Info, error) { return c.to.all.Info(ctx, i) })
	if err != nil {
		return from, to, fmt.Errorf("target: %w", err)
	}
	return from, to, nil
}
