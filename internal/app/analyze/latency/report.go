package latency

import (
	"time"

	"slotbench/internal/app/analyze/report"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/product"
	"slotbench/internal/text/gate"
	"slotbench/results"
)

// Report is the result of analyze latency. It implements report.Report.
type Report struct {
	report.Header
	URL         string    `json:"url"` // without user and password
	Began       time.Time `json:"began"`
	Seconds     float64   `json:"seconds"`
	Rate        int       `json:"pings_per_sec"` // to each node
	Interrupted bool      `json:"interrupted"`
	LatePings   int       `json:"late_pings"` // that analyze itself sent over 100 ms late
	// Unlisted is the error of CLUSTER NODES, if only the node at the URL was measured
	// because of it.
	Unlisted  string             `json:"unlisted,omitempty"`
	Nodes     []Node             `json:"nodes"`
	Diagnosis *results.Diagnosis `json:"diagnosis"` // never nil
	// SlowLog holds what the slow logs gained during the measurement, whether or not it
	// fits a stall; the most time first.
	SlowLog []SlowCommand `json:"slow_log"`
	Before  History       `json:"before"`
	// MissingRights lists the ACL rules that would show more, such as "+slowlog|get".
	MissingRights []string      `json:"missing_rights"`
	Gates         []gate.Result `json:"gates,omitempty"`
	// NodeSeries holds each node's CPU, commands and memory over time.
	NodeSeries *results.NodeSeries `json:"node_series,omitempty"`
	// Migrations holds the times in which slots were moved. It is null if no node counts its commands.
	Migrations []Migration `json:"migrations"`

	product product.Product // for which the advice is meant
}

func newReport(url string, rate int) *Report {
	return &Report{
		URL:           url,
		Rate:          rate,
		Diagnosis:     &results.Diagnosis{Causes: []results.LatencyCause{}, Stalls: []results.Stall{}, RuledOut: []string{}, NotRead: []string{}},
		SlowLog:       []SlowCommand{},
		Before:        History{SlowLog: []SlowCommand{}, Counters: []Counters{}},
		MissingRights: []string{},
	}
}

func (r *Report) pings() int { return lists.SumOf(r.Nodes, func(n Node) int { return n.Pings }) }

func (r *Report) failed() int { return lists.SumOf(r.Nodes, func(n Node) int { return n.Failed }) }
