package failover

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"text/tabwriter"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/results"
	"slotbench/scripts/trials.d/trial"
)

// stage is a point in a failover. Its cause field explains the delay since the
// previous stage.
type stage struct {
	name, cause string
	of          func(*results.Outage) *float64
}

var failoverStages = [...]stage{
	{"suspected (PFAIL)", "the node timeout, from the last message of the dead node", func(o *results.Outage) *float64 { return o.Suspected }},
	{"agreed (FAIL)", "gossip: a majority of the primaries must suspect it", func(o *results.Outage) *float64 { return o.Agreed }},
	{"election", "the replica waits for 500 to 1000 ms", func(o *results.Outage) *float64 { return o.Election }},
	{"new primary", "votes of a majority", func(o *results.Outage) *float64 { return o.Promoted }},
	{"first write", "the client finds the new primary", func(o *results.Outage) *float64 { return o.Served }},
}

// failoverSide holds a product's results: the seconds from each kill to each
// stage.
type failoverSide struct {
	name    string
	args    []string
	seconds [len(failoverStages)][]float64 // by stage
}

// Each run launches a new cluster, whose first node is killed at killedAt.
const (
	killedAt   = time.Second
	afterwards = 4 * time.Second // time allowed for the stages that follow the node timeout
)

// failoverMedians kills primaries of the reference server and of a real server
// alternately, while clients write, and prints the median time of each stage.
func failoverMedians(ctx context.Context, o failoverOptions, dir string) error {
	sides := []*failoverSide{
		{name: "reference", args: []string{"--target", "reference", "--control", "gossip"}},
		{name: o.server, args: []string{"--target", "local:redis", "--binary", o.server}},
	}
	for i := range o.kills {
		for _, s := range sides {
			out := filepath.Join(dir, s.name[:3]+strconv.Itoa(i))
			if err := s.kill(ctx, o, out); err != nil {
				return fmt.Errorf("%s, kill %d: %w", s.name, i+1, err)
			}
			if !o.keep {
				_ = os.RemoveAll(out) // an error does no harm, since the parent folder is deleted too
			}
		}
	}
	return compareMedians(os.Stdout, sides)
}

// kill runs loadgen with an event that kills a primary, and adds the time of
// each stage to the side's results.
func (s *failoverSide) kill(ctx context.Context, o failoverOptions, out string) error {
	line := []string{o.loadgen, "run", "--nodes", "3", "--replicas", "1",
		"--workload", "seed-write", "--keys", "10000", "--rate", strconv.Itoa(o.rate), "--warmup", "500ms",
		"--duration", (killedAt + o.nodeTimeout + afterwards).String(), "--event", fmt.Sprintf("at=%s kill node=0", killedAt),
		"--server-arg", fmt.Sprint("cluster-node-timeout ", o.nodeTimeout.Milliseconds()),
		"--driver", o.driver, "--out", out, "--files", "--quiet", "--spin", "off"}
	_, failed := trial.Run(ctx, append(line, s.args...)...) // loadgen exits with 1 if its verdict is ERRORS
	rec, err := results.ReadRun(out)
	if err != nil {
		return cmp.Or(failed, err)
	}
	e := lists.Find(rec.Events, func(e *results.Event) bool { return e.Kind == "kill" && e.Outage != nil })
	switch {
	case e == nil:
		return fmt.Errorf("loadgen reports no outage: %+v", rec.Events)
	case e.Outage.Served == nil:
		return fmt.Errorf("no write succeeded within %s of the kill", o.nodeTimeout+afterwards)
	}
	for i, stage := range failoverStages {
		if at := stage.of(e.Outage); at != nil {
			s.seconds[i] = append(s.seconds[i], *at-e.AtSeconds)
		}
	}
	return nil
}

// compareMedians prints the medians of both sides in one table.
func compareMedians(w io.Writer, sides []*failoverSide) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	fmt.Fprint(table, "median seconds after the kill")
	for _, s := range sides {
		fmt.Fprintf(table, "\t%s\tfrom – to", s.name)
	}
	fmt.Fprint(table, "\tcause of the delay\n")
	for i, stage := range failoverStages {
		fmt.Fprint(table, stage.name)
		for _, s := range sides {
			if len(s.seconds[i]) == 0 {
				fmt.Fprint(table, "\t–\t")
				continue
			}
			fmt.Fprintf(table, "\t%.2f\t%.2f – %.2f", lists.Median(s.seconds[i]), slices.Min(s.seconds[i]), slices.Max(s.seconds[i]))
		}
		fmt.Fprintf(table, "\t%s\n", stage.cause)
	}
	return table.Flush()
}
