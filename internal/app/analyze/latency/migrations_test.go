package latency

import (
	"context"
	"net"
	"strings"
	"testing"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/testkit"
	"slotbench/internal/text/output"
	"slotbench/internal/text/plot"
	"slotbench/results"
)

func TestMigrationsAreInEachChartAndFormat(t *testing.T) {
	r := quietReport()
	r.Migrations = []Migration{{AtSeconds: 2.5, Millis: 4000}}
	history := results.NodeHistory{Addr: "10.0.0.1:7000", CPUs: []*float64{new(0.1), new(0.2)}}
	history.CommandsPerSec = history.CPUs
	history.MemoryBytes = history.CPUs
	r.NodeSeries = &results.NodeSeries{StepSeconds: 5, Seconds: 10, Nodes: []results.NodeHistory{history}}
	charts := 0
	for _, section := range r.Document().Sections {
		for _, picture := range section.Pictures {
			charts++
			chart := picture.Image.(plot.Curves)
			if marks := chart.Marks; len(marks) != 1 || marks[0].Name != "migration" || marks[0].At != 2.5 || marks[0].Until != 6.5 {
				t.Errorf("%s has the marks %+v", chart.Title, marks)
			}
		}
	}
	if want := len(r.Nodes) + 3; charts != want { // CPU, commands and memory
		t.Errorf("%d charts, want %d", charts, want)
	}
	for format, want := range map[string]string{
		output.Table: "Slots were migrated from second 2.5 to 6.5.",
		output.JSON:  `"migrations":[{"at_seconds":2.5,"millis":4000}]`,
	} {
		if got := written(t, r, format); !strings.Contains(got, want) {
			t.Errorf("%s lacks %q:\n%s", format, want, got)
		}
	}
}

func TestSomebodyElsesMigrationIsFound(t *testing.T) {
	testkit.Long(t)
	peer.Each(t, peer.Servers, testSomebodyElsesMigrationIsFound)
}

func testSomebodyElsesMigrationIsFound(t *testing.T, server *peer.Server) {
	var addrs []string
	for range 3 {
		addrs = append(addrs, server.Start(t, "--cluster-enabled", "yes"))
	}
	nodes := peer.DialCluster(t, addrs...)
	nodes.Form(peer.EvenSlots(len(nodes))...)
	source, destination := nodes[0], nodes[1]
	const key, itsSlot = "b", "3300"
	source.Text("SET", key, "value")

	ctx, cancel := context.WithCancel(await.Patiently(t.Context(), testkit.Timeout))
	defer cancel()
	ended := make(chan *Report, 1)
	go func() {
		r, _ := Measure(ctx, Options{Cluster: inspect.Cluster{URL: "redis://" + addrs[2]}, Duration: MaxDuration, Rate: MaxRate}) // a failure leaves no report
		ended <- r
	}()
	testkit.Until(t, "the measurement has begun", func() bool {
		const beyondSetup = 10
		return serverinfo.Parse(source.Text("INFO", "commandstats")).Subfields("cmdstat_ping").Int("calls") > beyondSetup
	})
	destinationID := destination.Text("CLUSTER", "MYID")
	host, port, _ := net.SplitHostPort(addrs[1])
	destination.Text("CLUSTER", "SETSLOT", itsSlot, "IMPORTING", source.Text("CLUSTER", "MYID"))
	source.Text("CLUSTER", "SETSLOT", itsSlot, "MIGRATING", destinationID)
	source.Text("MIGRATE", host, port, key, "0", "60000")
	destination.Text("CLUSTER", "SETSLOT", itsSlot, "NODE", destinationID)
	source.Text("CLUSTER", "SETSLOT", itsSlot, "NODE", destinationID)
	cancel()

	r := <-ended
	if r == nil {
		t.Fatal("the measurement has failed")
	}
	if len(r.Migrations) == 0 { // a pause of this test would make it two
		t.Error("no migration was found")
	}
}
