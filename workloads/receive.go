package workloads

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/load/request"
)

// The limits of receivers, and their defaults.
const (
	MaxReceptions    = 16      // largest number of subscriber groups, and of consumer groups
	MaxReceivers     = 100_000 // largest number of connections in a group
	MaxSubscriptions = 1 << 20 // largest total number of subscriptions in a group
	MaxBatch         = 100_000 // largest number of entries in one XREADGROUP

	DefaultBatch = 100
	DefaultBlock = time.Second
	maxBlock     = time.Minute // longest BLOCK timeout; the end of a run may have to wait this long
)

// The nodes to which subscribers connect.
const (
	nodesOwner = "owner"
	nodesAny   = "any"
)

// Subscribers describes connections that subscribe to channels of one family.
type Subscribers struct {
	Name        string `yaml:"name,omitempty" json:"name,omitempty"` // name in reports; default: the command
	Command     string `yaml:"command" json:"command"`               // SUBSCRIBE or SSUBSCRIBE
	Family      string `yaml:"family,omitempty" json:"family,omitempty"`
	Connections int    `yaml:"connections" json:"connections"`
	Channels    int64  `yaml:"channels,omitempty" json:"channels,omitempty"` // channels per connection; default 1
	// Popularity decides which channels subscribers choose. Without it,
	// subscribers take the channels in turn, so that each channel has the same
	// number of subscribers.
	Popularity Popularity `yaml:"popularity,omitempty" json:"popularity,omitzero"`
	Nodes      string     `yaml:"nodes,omitempty" json:"nodes,omitempty"` // owner (default) or any
}

// Consumers describes the consumers of one group, which reads all streams of a
// family.
type Consumers struct {
	Name        string `yaml:"name,omitempty" json:"name,omitempty"` // name in reports; default: XREADGROUP and the group
	Family      string `yaml:"family,omitempty" json:"family,omitempty"`
	Group       string `yaml:"group" json:"group"`
	Connections int    `yaml:"connections" json:"connections"`
	Count       int    `yaml:"count,omitempty" json:"count,omitempty"` // largest number of entries in one read; default 100
	Block       string `yaml:"block,omitempty" json:"block,omitempty"` // longest wait of a read; default "1s"
}

func (s *Subscribers) name() string {
	return cmp.Or(s.Name, s.Command)
}

func (c *Consumers) name() string {
	return cmp.Or(c.Name, request.ReadGroup+" "+c.Group)
}

// Receives reports whether the workload has receivers in addition to its
// requests.
func (w *Workload) Receives() bool { return len(w.spec.Subscribers)+len(w.spec.Consumers) > 0 }

// Receptions returns the workload's receivers: subscribers first, then
// consumers. With the same seed, each receiver gets the same channels or streams.
func (w *Workload) Receptions() []request.Reception {
	var all []request.Reception
	for i := range w.spec.Subscribers {
		s := &w.spec.Subscribers[i]
		f := &w.families[w.spec.receivedFamily(s.Family, Channel)]
		all = append(all, request.Reception{
			Name: s.name(), Command: s.Command, AnyNode: s.Nodes == nodesAny, Receivers: w.chooseChannels(s, f, uint64(i)),
		})
	}
	for i := range w.spec.Consumers {
		c := &w.spec.Consumers[i]
		f := &w.families[w.spec.receivedFamily(c.Family, Stream)]
		block, _ := parseBlock(c.Block)
		batch := cmp.Or(c.Count, DefaultBatch)
		all = append(all, request.Reception{
			Name: c.name(), Command: request.ReadGroup, Receivers: assignStreams(f, c.Connections),
			Group: w.spec.Prefix + c.Group, Batch: batch, Block: block,
		})
	}
	return all
}

// chooseChannels chooses the channels of each connection, in turn or by popularity. No
// connection gets the same channel twice.
func (w *Workload) chooseChannels(s *Subscribers, f *family, number uint64) [][]string {
	each := max(s.Channels, 1)
	receivers := make([][]string, s.Connections)
	drawn := newPopularity(s.Popularity, f.keys, w.seed, number)
	random := newRandom(w.seed, forReceivers, number)
	inTurn := s.Popularity.isZero()
	var at cursor
	for i := range receivers {
		taken := make(map[int64]bool, each)
		for j := range each {
			n := (int64(i)*each + j) % f.keys
			if !inTurn {
				n = drawn.draw(&random, &at, int64(i), int64(s.Connections))
				for taken[n] { // take the next free channel, so that the loop ends
					n = (n + 1) % f.keys
				}
			}
			taken[n] = true
			receivers[i] = append(receivers[i], f.nameOf(n))
		}
	}
	return receivers
}

// assignStreams assigns at least one consumer to each stream, and at least one
// stream to each consumer.
func assignStreams(f *family, consumers int) [][]string {
	receivers := make([][]string, consumers)
	for n := range max(f.keys, int64(consumers)) {
		i := n % int64(consumers)
		receivers[i] = append(receivers[i], f.nameOf(n%f.keys))
	}
	return receivers
}

// nameOf returns the family's key with the given number.
func (f *family) nameOf(n int64) string {
	key, _ := f.appendKey(nil, n)
	return string(key)
}

// receivedFamily returns the index of the named family. If name is empty, it
// returns the only family of the given type. If there are none or several, it
// returns ownFamily.
func (s *Spec) receivedFamily(name string, kind Type) int {
	if name != "" {
		return s.familyNumber(name)
	}
	found := ownFamily
	for i := range s.Families {
		if s.Families[i].kind() != kind {
			continue
		}
		if found != ownFamily {
			return ownFamily
		}
		found = i
	}
	return found
}

// parseBlock parses the BLOCK timeout of a read.
func parseBlock(text string) (time.Duration, error) {
	if text == "" {
		return DefaultBlock, nil
	}
	return time.ParseDuration(text)
}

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
	validateChannelPopularity(f, at+".popularity", &in.Popularity)
	validateConnections(f, at, in.Connections)
	switch {
	case in.Nodes != "" && in.Nodes != nodesOwner && in.Nodes != nodesAny:
		f.add(at+".nodes", "is %q; want %s (of the channel's slot) or %s", in.Nodes, nodesOwner, nodesAny)
	case in.Nodes == nodesAny && in.Command == request.ShardSubscribe:
		f.add(at+".nodes", "is %s, but a sharded channel is always served by its slot's owner; leave it out", nodesAny)
	}
	n := s.validateReceived(f, at, in.Family, Channel, in.Command)
	if n == ownFamily {
		return
	}
	each, keys := max(in.Channels, 1), s.familyKeys()[n]
	switch {
	case in.Channels < 0 || each > keys:
		f.add(at+".channels", "is %d; want 1 to %d, the number of channels in family %q", in.Channels, keys, s.Families[n].Name)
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
		f.add(at+".family", "%q is not a known family", name)
		return n
	case n == ownFamily:
		f.add(at+".family", "is missing; name a family with type: %s", kind)
		return n
	case s.Families[n].kind() != kind:
		f.add(at+".family", "%q is of type %s; %s needs a family of type %s", name, s.Families[n].kind(), command, kind)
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
// request's key must be one that has receivers.
func (s *Spec) validateSender(f *Faults, at string, m, one *Mix, family int) {
	c, _ := one.call()
	switch {
	case m.Transaction:
		f.add(at+".transaction", "sends a message whose delivery cannot be timed in a transaction; make %s a separate operation", c.form.name)
	case m.Insert:
		f.add(at+".insert", "sends to new keys of family %q, which have no receivers; leave it out", s.Families[family].Name)
	case !isStamped(cmp.Or(s.Families[family].Content, s.Content)):
		f.add(at+".command", "sends values without a stamp, which identifies the message to the receiver: use random content")
	case !c.form.has(argValue):
		f.add(at+".command", "sends no {value}, whose stamp identifies the message to the receiver")
	}
	for _, w := range c.form.words {
		if w.kind != argValue {
			continue
		}
		text := cmp.Or(w.text, s.valueSize(&s.Families[family]))
		if sizes, err := parseSizes(text); err == nil && sizes.low < request.StampBytes {
			f.add(at+".command", "sends messages of %d bytes to family %q; messages with receivers need at least %d, for the stamp that identifies them: set value_size",
				sizes.low, s.Families[family].Name, request.StampBytes)
		}
	}
}
