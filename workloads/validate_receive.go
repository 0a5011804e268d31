package workloads

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/request"
)

// validateReceivers checks subscribers and consumers.
func (s *Spec) validateReceivers(f *Faults) {
	f.overLimit("subscribers", len(s.Subscribers), MaxReceptions)
	f.overLimit("consumers", len(s.Consumers), MaxReceptions)
	if len(f.List) > 0 {
		return // the checks below need valid families and operations
	}
	names := map[string]bool{}
	for i := range s.Subscribers {
		at := fmt.Sprintf("subscribers[%d]", i)
		validateReceiverName(f, at, s.Subscribers[i].name(), names)
		s.validateSubscribers(f, at, &s.Subscribers[i])
	}
	groups := map[string]bool{}
	for i := range s.Consumers {
		c, at := &s.Consumers[i], fmt.Sprintf("consumers[%d]", i)
		validateReceiverName(f, at, c.name(), names)
		s.validateConsumers(f, at, c)
		group := c.Family + " " + c.Group
		f.addIf(groups[group], at+".group", "%q occurs twice for the same streams; add connections to it, or give the group another name", c.Group)
		groups[group] = true
	}
}

func validateReceiverName(f *Faults, at, name string, names map[string]bool) {
	f.addIf(names[name], at+".name", "%q is already used; give the receivers another name", name)
	names[name] = true
}

func (s *Spec) validateSubscribers(f *Faults, at string, in *Subscribers) {
	if in.Command != request.Subscribe && in.Command != request.ShardSubscribe {
		f.add(at+".command", "is %q; want %s, or %s for sharded channels", in.Command, request.Subscribe, request.ShardSubscribe)
		return
	}
	validatePopularity(f, at+".popularity", &in.Popularity)
	if k := in.Popularity.Kind; k == Latest || k == KeyRange {
		f.add(at+".popularity.kind", "%q does not apply to channels; take %s, %s, %s, %s or %s", k, Uniform, Zipf, Hotspot, Exponential, Gaussian)
	}
	validateConnections(f, at, in.Connections)
	switch {
	case in.Nodes != "" && in.Nodes != nodesOwner && in.Nodes != nodesAny:
		f.add(at+".nodes", "is %q; want %s (of the channel's slot) or %s", in.Nodes, nodesOwner, nodesAny)
	case in.Nodes == nodesAny && in.Command == request.ShardSubscribe:
		f.add(at+".nodes", "is %s, but a sharded channel lives at its slot's owner; leave it out", nodesAny)
	}
	n := s.validateReceived(f, at, in.Family, Channel, in.Command)
	if n == ownFamily {
		return
	}
	each, keys := max(in.Channels, 1), s.familyKeys()[n]
	switch {
	case in.Channels < 0 || each > keys:
		f.add(at+".channels", "is %d; want 1 to %d, the channels of family %q", in.Channels, keys, s.Families[n].Name)
	case each*int64(max(in.Connections, 1)) > MaxSubscriptions:
		f.add(at+".channels", "make %d subscriptions together, the limit is %d", each*int64(in.Connections), MaxSubscriptions)
	}
}

func (s *Spec) validateConsumers(f *Faults, at string, in *Consumers) {
	f.addIf(in.Group == "" || strings.ContainsAny(in.Group, " \r\n"), at+".group", "is %q; give the consumer group a name without spaces", clip(in.Group))
	validateConnections(f, at, in.Connections)
	f.addIf(in.Count < 0 || in.Count > MaxBatch, at+".count", "is %d; want the number of entries in one read, 1 to %d", in.Count, MaxBatch)
	if block, err := parseBlock(in.Block); err != nil || block < time.Millisecond || block > maxBlock {
		f.add(at+".block", "is %q; want the time that a read waits for entries, 1ms to %s", in.Block, maxBlock)
	}
	n := s.validateReceived(f, at, in.Family, Stream, request.ReadGroup)
	if n != ownFamily && s.familyKeys()[n] > MaxSubscriptions {
		f.add(at+".family", "%q has %d streams, the limit is %d", s.Families[n].Name, s.familyKeys()[n], MaxSubscriptions)
	}
}

func validateConnections(f *Faults, at string, connections int) {
	f.addIf(connections < 1 || connections > MaxReceivers, at+".connections", "is %d; want 1 to %d", connections, MaxReceivers)
}

// validateReceived checks that receivers have a family of their type. It also
// checks that some operation sends messages to this family, and that the
// receivers can recognise these messages. It returns the index of the family.
func (s *Spec) validateReceived(f *Faults, at, name string, kind Type, command string) int {
	n := s.receivedFamily(name, kind)
	switch {
	case n == ownFamily && name != "":
		f.add(at+".family", "%q is none of the families", name)
		return n
	case n == ownFamily:
		f.add(at+".family", "is missing; name a family with type: %s", kind)
		return n
	case s.Families[n].kind() != kind:
		f.add(at+".family", "%q is of type %s; %s needs one of type %s", name, s.Families[n].kind(), command, kind)
		return ownFamily
	}
	sends := false
	for i := range s.Operations {
		m := &s.Operations[i]
		calls, families := m.calls(s)
		for j := range calls {
			if commandName(calls[j].Command) != request.SentBy(command) || !s.worksOn(m, families[j], n) {
				continue
			}
			sends = true
			s.validateSender(f, fmt.Sprintf("operations[%d]", i), m, &calls[j], n)
		}
	}
	f.addIf(!sends, at+".family", "%q receives nothing: no operation sends it a %s", s.Families[n].Name, request.SentBy(command))
	return n
}

// worksOn reports whether a command of an operation uses keys of a family. own
// is the family that the command names, or ownFamily if the command uses the
// drawn key.
func (s *Spec) worksOn(m *Mix, own, family int) bool {
	if own != ownFamily {
		return own == family
	}
	return slices.Contains(s.familiesOf(m), family)
}

// validateSender checks that a receiver can recognise each message. For this,
// each message needs a separate request with a value that has a stamp. The
// request's key must be a key that is received.
func (s *Spec) validateSender(f *Faults, at string, m, one *Mix, family int) {
	c, _ := one.call()
	switch {
	case m.Transaction:
		f.add(at+".transaction", "sends a message whose delivery cannot be timed in a transaction; make %s an operation of its own", c.form.name)
	case m.Insert:
		f.add(at+".insert", "sends to new keys of family %q, which have no receivers; leave it out", s.Families[family].Name)
	case !c.form.has(argValue):
		f.add(at+".command", "sends no {value}, whose stamp identifies the message to the receiver")
	}
	for _, w := range c.form.words {
		if w.kind != argValue {
			continue
		}
		text := cmp.Or(w.text, s.valueSize(&s.Families[family]))
		if sizes, err := parseSizes(text); err == nil && sizes.low < request.StampBytes {
			f.add(at+".command", "sends messages of %d bytes to family %q; received ones need at least %d, for the stamp that identifies them: set value_size",
				sizes.low, s.Families[family].Name, request.StampBytes)
		}
	}
}
