package report

import (
	"cmp"
	"fmt"
	"strings"

	"slotbench/internal/human"
	"slotbench/results"
)

// answerText returns the result of a run in one sentence: the cost of an outage,
// or else the capacity of the target and its latency at the measured rate.
func answerText(rec *results.Record) string {
	t, name := rec.Totals, systemName(rec)
	if e := worstOutage(rec); e != nil {
		return outageAnswer(e)
	}
	p99 := latencyText(t.Response, t.Response.P99)
	if disturbed(rec) {
		p99 += fmt.Sprintf(" (%s undisturbed)", human.Micros(rec.Undisturbed.Response.P99))
	}
	switch {
	case t.Requests == 0:
		return "Nothing was measured on " + name
	case rec.Verdict.NoClaim != "":
		return fmt.Sprintf("No figure of %s can be quoted: %s", name, rec.Verdict.NoClaim)
	case closed(rec):
		return fmt.Sprintf("%s takes %s a second from %s; p99 is then %s", name, capacityText(t.OpsPerSec, busiest(rec.Client.BusyShare)),
			human.Counted(rec.Config.Connections, "client"), p99)
	case rec.Probe != nil && len(rec.Phases) > 0:
		return fmt.Sprintf("%s takes %s a second; over all phases, p99 is %s", name, capacityText(rec.Probe.OpsPerSec, rec.Probe.BusyShare), p99)
	case rec.Probe != nil:
		return fmt.Sprintf("%s takes %s a second; at %s a second, p99 is %s", name, capacityText(rec.Probe.OpsPerSec, rec.Probe.BusyShare), rateNumber(t.OpsPerSec), p99)
	default:
		return fmt.Sprintf("%s answered %s requests a second; p99 is %s", name, rateNumber(t.OpsPerSec), p99)
	}
}

// rateNumber returns a rate without its unit.
func rateNumber(rate float64) string { return strings.TrimSuffix(human.Rate(rate), "/s") }

// busyClient is the largest busy share of the load generator's threads at which
// the measured rate counts as the target's limit. A busier load generator may
// have been the limit itself.
const busyClient = 0.9

// capacityText returns a sentence on the largest rate of a closed loop. The
// rate is only a lower bound if the load generator had no CPU time left.
func capacityText(rate, busy float64) string {
	word := "about"
	if busy > busyClient {
		word = "at least"
	}
	return fmt.Sprintf("%s %s requests", word, human.Significant(rate, 2))
}

// systemName returns the product with its version, and the number of nodes if
// there are several.
func systemName(rec *results.Record) string {
	product := cmp.Or(productName(rec.Target.Product, rec.Target.Version), rec.Config.Target)
	if n := rec.NodesAtStart(); n > 1 {
		product += fmt.Sprintf(" (%d nodes)", n)
	}
	return product
}

// worstOutage returns the event during which slots were unavailable for the
// longest time. If clients noticed no outage, it returns any event that took a
// node away, or nil if there was none.
func worstOutage(rec *results.Record) *results.Event {
	var worst *results.Event
	for i := range rec.Events {
		e := &rec.Events[i]
		if e.Outage == nil || e.Outcome != results.EventDone {
			continue
		}
		if worst == nil || orZero(e.Unavailable) > orZero(worst.Unavailable) {
			worst = e
		}
	}
	return worst
}

func orZero[T any](x *T) (value T) {
	if x != nil {
		value = *x
	}
	return value
}

// outageActs holds the words for taking a node away, by kind of event.
var outageActs = map[string]string{
	"failover": "Failing over", "kill": "Killing", "stop": "Stopping", "partition": "Cutting off",
}

// outageAnswer returns a sentence on the effects of a node's absence.
func outageAnswer(e *results.Event) string {
	act := cmp.Or(outageActs[e.Kind], "Losing") + " " + cmp.Or(e.Target, "a node")
	var costs []string
	if e.Unavailable != nil {
		costs = append(costs, human.Seconds(*e.Unavailable)+" without its slots")
	}
	if n := e.Outage.Requests; n > 0 {
		costs = append(costs, human.Counted(n, "failed request"))
	}
	if text := lostText(e); text != "" {
		costs = append(costs, text)
	}
	if len(costs) == 0 {
		return act + " cost clients nothing: no request failed or waited long"
	}
	return act + " cost " + enumerated(costs)
}

// lostText returns a text on the acknowledged writes that were lost, or "" if
// no loss is known.
func lostText(e *results.Event) string {
	if split := e.Outage.SplitWrites; split != nil && *split > 0 && e.Successor != "" {
		return human.Counted(*split, "acknowledged write")
	}
	if lost := orZero(e.Outage.LostWrites); lost > 0 {
		return "an acknowledged write of " + human.Counted(lost, "key")
	}
	return ""
}

// enumerated joins the parts of an enumeration.
func enumerated(parts []string) string {
	last := len(parts) - 1
	if last < 1 {
		return strings.Join(parts, "")
	}
	return strings.Join(parts[:last], ", ") + " and " + parts[last]
}
