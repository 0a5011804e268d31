package report

import (
	"fmt"

	"slotbench/internal/human"
	"slotbench/internal/lists"
	"slotbench/results"
)

// maxDeliveries is the largest number of groups of receivers in the table.
const maxDeliveries = 12

// deliveriesSection compares the messages that receivers got with those that
// were sent.
func deliveriesSection(rec *results.Record) human.Section {
	t := human.NewTable("", "receivers", "messages", "delivered", "lost", "a second", "response p50", "p99", "delay p50", "delay p99")
	all := rec.Deliveries
	if len(all) == 0 {
		return human.Section{}
	}
	s := human.Section{ID: sectionDeliveries, Title: "Deliveries", Table: t}
	for _, d := range all[:min(maxDeliveries, len(all))] {
		t.Add(d.Name, human.Count(d.Receivers), human.Count(d.Published), human.Count(d.Delivered), human.Optional(d.Lost, human.Count), human.Rate(d.PerSec),
			latencyText(d.Response, d.Response.P50), latencyText(d.Response, d.Response.P99),
			latencyText(d.Delay, d.Delay.P50), latencyText(d.Delay, d.Delay.P99))
		source := "channel"
		if d.Group != nil {
			source = "stream"
			s.Notes = append(s.Notes, human.Item(groupText(d)))
		}
		if d.Reconnects+d.Moved+d.Extra+d.Errors > 0 {
			s.Notes = append(s.Notes, human.Item(fmt.Sprintf("%s: %s, %s followed to another node, %s, %s beyond the expected", d.Name,
				human.Counted(d.Reconnects, "reconnection"), human.Counted(d.Moved, source), human.Counted(d.Errors, "error"), human.Counted(d.Extra, "receipt"))))
		}
	}
	s.Notes = append(s.Notes, human.Item("response: from when a message was due until its receiver had read it; delay: from when it was written"))
	s.Notes = append(s.Notes, more(maxDeliveries, len(all), "group of receivers")...)
	return s
}

// groupText returns the figures that only a consumer group has.
func groupText(d results.Delivery) string {
	end := "an unknown number"
	if d.Group.LagEnd != nil {
		end = human.Count(*d.Group.LagEnd)
	}
	return fmt.Sprintf("%s: %s entries acknowledged; at most %s were waiting at once, %s at the end",
		d.Name, human.Count(d.Group.Acknowledged), human.Count(d.Group.LagMax), end)
}

func deliveriesFigure(rec *results.Record) *figure {
	all := lists.Map(rec.Deliveries, func(d results.Delivery) namedHistogram { return named(d.Name, d.DelayHDR) })
	return percentileFigure("deliveries", "Delivery delay", "Time from when a message was written until its receiver had read it by percentile, a line for each group of receivers.", all)
}
