package gossip

import (
	"fmt"
	"slices"

	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/tables"
)

// Row holds the cost of the cluster bus, on which nodes exchange
// messages, for a cluster of a given size and number of slots.
type Row struct {
	Nodes          int      `json:"nodes"`
	How            string   `json:"how"`   // "simulated", or the server whose processes were measured
	Slots          int      `json:"slots"` // slots of the cluster; only figures for 16384 slots are measured or simulated, all others are computed from these
	Links          int      `json:"links"` // connections; each node opens one to every other node
	MessagesPerSec float64  `json:"messages_per_sec"`
	Claimed        float64  `json:"claimed_messages_per_sec"` // the commonly quoted rate: ten messages per second per node
	MessageBytes   float64  `json:"message_bytes"`            // mean size of a message
	BytesPerSec    float64  `json:"bytes_per_sec"`
	Times          float64  `json:"times_16384_slots"`  // BytesPerSec relative to a cluster with 16384 slots
	CPUShare       *float64 `json:"cpu_share"`          // CPU use of all nodes together, as a share of one core; null: unknown
	MemoryBytes    *float64 `json:"memory_bytes"`       // of one node
	JoinedSeconds  *float64 `json:"join_seen_seconds"`  // until every node listed a new node; only if simulated
	MovedSeconds   *float64 `json:"moved_seen_seconds"` // until every node reported the new owner of a slot
	FailedSeconds  *float64 `json:"death_seen_seconds"` // until every node had marked a dead node as failed
	Error          string   `json:"error,omitempty"`
}

// simulatedHow is the How of a row whose cluster was simulated.
const simulatedHow = "simulated"

// segmentBytes is the payload of one TCP segment in a standard Ethernet frame.
const segmentBytes = 1460

// noticesOf returns the notices of a row.
func noticesOf(r Row) notice.List {
	return tables.Failure(fmt.Sprintf("%d nodes, %s", r.Nodes, tables.ProductName(r.How)), r.Error)
}

// document returns the rows as tables.
func document(rows []Row, origin human.Origin) *human.Document {
	doc := &human.Document{Title: "Idle clusters", Origin: origin, More: "More: --format table"}
	clusters := human.NewTable("nodes", "", "links", "messages/s", "claimed", "message", "packets", "traffic", "CPU", "memory",
		"join seen", "move seen", "failure detected").Texts(1).Named(human.Summary)
	slots := human.NewTable("nodes", "slots", "message", "traffic", "of 16,384", "claimed").Named("slots")
	for _, r := range rows {
		doc.Notices.Add(noticesOf(r)...)
		message := human.Value("message_bytes", r.MessageBytes, human.Bytes)
		traffic := human.Shown(human.Bytes(r.BytesPerSec)+"/s").With("traffic_bytes_per_s", r.BytesPerSec)
		if r.Slots != 16384 && r.MessagesPerSec > 0 {
			slots.Put(human.Value("nodes", r.Nodes, human.Count), human.Value("slots", r.Slots, human.Count), message, traffic,
				human.Value("traffic_ratio", r.Times, human.Ratio), human.Value("claimed_ratio", float64(r.Slots)/16384, human.Ratio))
			continue
		}
		cells := []human.Cell{
			human.Shown(human.Count(r.Nodes)).With("time", origin.Time),
			human.Shown(tables.ProductName(r.How)).With("target", results.ProductText(r.How)).With("nodes", r.Nodes),
		}
		cells = append(cells, tables.CellsIf(r.MessagesPerSec > 0, human.Value("links", r.Links, human.Count),
			human.Value("messages_per_s", r.MessagesPerSec, human.Number), human.Value("claimed_messages_per_s", r.Claimed, human.Number),
			message, human.Shown(human.Count(int(r.MessageBytes+segmentBytes-1)/segmentBytes)), traffic)...)
		clusters.Put(append(cells,
			human.OptionalValue("cpu_share", r.CPUShare, human.Percent), human.OptionalValue("memory_bytes", r.MemoryBytes, human.Bytes),
			human.OptionalValue("join_seen_s", r.JoinedSeconds, human.Seconds), human.OptionalValue("move_seen_s", r.MovedSeconds, human.Seconds),
			tables.WithNotices(human.OptionalValue("death_seen_s", r.FailedSeconds, human.Seconds), noticesOf(r)))...)
	}
	doc.Sections = []human.Section{{Title: "What the cluster bus costs", Table: clusters, Notes: human.Say(
		"Links, messages, traffic and CPU (of one core) are totals for all nodes, memory is per node; no client uses the clusters. " +
			"Claimed: the often quoted ten messages per second per node. Packets have 1,460 bytes.")}}
	if slices.ContainsFunc(rows, func(r Row) bool { return r.How != simulatedHow }) {
		bus := &doc.Sections[0]
		bus.Notes = append(bus.Notes, human.Say("Join seen is measured only in simulated clusters: no node joins the real processes.")...)
	}
	if len(slots.Rows) > 0 {
		doc.Sections = append(doc.Sections, human.Section{Role: human.Detail, Title: "With another number of slots", Table: slots,
			Notes: human.Say("A message has a bit for each slot. Claimed: traffic in proportion to the number of slots.")})
	}
	return doc
}
