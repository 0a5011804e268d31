package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/server/internal/gossip"
)

// The limits of a transcript.
const (
	eventsShown   = 60
	messagesShown = 25
	messagesSpan  = 3 * time.Second // messages are shown if they arrived at most this long before the violation
	heartbeatSpan = 300 * time.Millisecond
)

var typeNames = map[gossip.Type]string{
	gossip.Ping: "ping", gossip.Pong: "pong", gossip.Meet: "meet", gossip.Fail: "fail", gossip.AuthRequest: "request for a vote",
	gossip.AuthAck: "vote", gossip.Update: "update", gossip.PauseStart: "request for a pause",
}

// recordMessage adds a received message to the transcript.
func (w *world) recordMessage(p, from *process, m *gossip.Message) {
	if !w.options.Record {
		return
	}
	text := typeNames[m.Type] + fmt.Sprintf(", epoch %d", m.CurrentEpoch)
	if m.Slots != nil {
		text += fmt.Sprintf(", claims slots under epoch %d", m.ConfigEpoch)
	}
	if m.Failed != "" {
		text += ": " + w.name(m.Failed)
	}
	if c := m.Claim; c != nil {
		text += fmt.Sprintf(": %s claims slots under epoch %d", w.name(c.ID), c.Epoch)
	}
	for _, r := range m.Gossip {
		if r.Flags&(gossip.Suspected|gossip.Failed) != 0 {
			text += ", " + w.name(r.ID) + " does not answer"
		}
	}
	w.received = append(w.received, entry{w.now, p.String(), from.String(), m.Type == gossip.Ping || m.Type == gossip.Pong, text})
}

// name returns the short name of the node with the given id.
func (w *world) name(id string) string {
	if p := w.ids[id]; p != nil {
		return p.String()
	}
	return "unknown " + id
}

// transcript returns the latest events, and the last messages sent or received
// by the nodes involved in the violation.
func (w *world) transcript() string {
	var b strings.Builder
	b.WriteString(w.heading(w.timeout()))
	events := w.events
	if skipped := len(events) - eventsShown; skipped > 0 {
		fmt.Fprintf(&b, "  (%d earlier events)\n", skipped)
		events = events[skipped:]
	}
	var messages []entry
	for i := len(w.received) - 1; w.violation != nil && i >= 0 && len(messages) < messagesShown; i-- {
		m := w.received[i]
		if m.at < w.now-messagesSpan {
			break
		}
		concerned := slices.Contains(w.violation.Nodes, m.who) || slices.Contains(w.violation.Nodes, m.from)
		if concerned && (!m.heartbeat || m.at >= w.now-heartbeatSpan) {
			messages = append(messages, m)
		}
	}
	for len(events) > 0 || len(messages) > 0 {
		last := len(messages) - 1
		if len(events) > 0 && (last < 0 || events[0].at <= messages[last].at) {
			e := events[0]
			events = events[1:]
			fmt.Fprintf(&b, "%8.3f  %-4s %s\n", e.at.Seconds(), e.who, e.text)
			continue
		}
		m := messages[last]
		messages = messages[:last]
		fmt.Fprintf(&b, "%8.3f  %-4s   ← %s  %s\n", m.at.Seconds(), m.who, m.from, m.text)
	}
	if w.violation != nil {
		fmt.Fprintf(&b, "%8.3f  BROKEN: %s: %s\n", w.violation.At.Seconds(), w.violation.Invariant, w.violation.Text)
	}
	return b.String()
}
