package keys

import (
	"fmt"
	"slices"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/text/human"
)

// clientsReport describes the clients of a primary or a replica during --monitor. A nil value is unknown.
type clientsReport struct {
	Addr        string   `json:"addr"`
	ReplicaOf   string   `json:"replica_of,omitempty"`
	Connections *int64   `json:"connections"` // without those of analyze and of replication
	Reads       *int64   `json:"reads"`
	ReadsShare  *float64 `json:"reads_share"` // of the reads of all nodes, if these are known
}

// newClients returns a row for each server.
func newClients(servers []keyset.ServerClients) (rows []clientsReport) {
	var total int64
	complete := true
	for _, s := range servers {
		if s.Reads == nil {
			complete = false
		} else {
			total += *s.Reads
		}
	}
	for _, s := range servers {
		row := clientsReport{Addr: s.Addr, ReplicaOf: s.Primary, Connections: s.Connections, Reads: s.Reads}
		if complete && total > 0 {
			row.ReadsShare = new(float64(*s.Reads) / float64(total))
		}
		rows = append(rows, row)
	}
	return rows
}

// isReadingReplica reports whether the node is a replica that has served reads.
func (c clientsReport) isReadingReplica() bool {
	return c.ReplicaOf != "" && c.Reads != nil && *c.Reads > 0
}

// maxLeadingClients is the most rows that leave the slot skew on a screen of 24 lines.
const maxLeadingClients = 12

// clientsMatter reports whether the table belongs to the answer, since the others hide a replica's reads.
func (r *Report) clientsMatter() bool {
	return len(r.Clients) <= maxLeadingClients && slices.ContainsFunc(r.Clients, clientsReport.isReadingReplica)
}

// clientsSection shows how connections and reads are spread over primaries and replicas.
func (r *Report) clientsSection() human.Section {
	if len(r.Clients) == 0 {
		return human.Section{}
	}
	t := human.NewTable("node", "replica of", "connections", "reads", "of all reads").Texts(1).Named("clients")
	for _, c := range r.Clients {
		t.Put(
			human.Text("node", c.Addr),
			human.Text("replica_of", c.ReplicaOf),
			human.OptionalValue("connections", c.Connections, human.Count[int64]),
			human.OptionalValue("reads", c.Reads, human.Count[int64]),
			human.OptionalValue("reads_share", c.ReadsShare, human.Percent),
		)
	}
	note := "Without the connections of analyze and of replication."
	if slices.ContainsFunc(r.Clients, clientsReport.isReadingReplica) {
		note += " The other tables count a replica's reads for its primary."
	}
	if r.narrowed {
		note += " The reads are those of all keys."
	}
	if len(r.Clients) > report.MaxNodeRows {
		note += fmt.Sprintf(" These are %d of %d nodes; --format csv-clients has all.", report.MaxNodeRows, len(r.Clients))
	}
	return human.Section{Title: "Connections and reads by node", Table: report.First(report.MaxNodeRows, t), Notes: human.Say(note)}
}
