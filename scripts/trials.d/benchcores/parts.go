package benchcores

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/results"
	"slotbench/scripts/trials.d/trial"
	"slotbench/targets/launch"
	"slotbench/targets/wire"
)

// clientBoundShare is the utilization of loadgen's busiest thread from which
// loadgen counts as the limit.
const clientBoundShare = 0.9

// product is a server that loadgen can launch.
type product struct {
	name    string
	flags   []string
	threads func(n int) []string // the server's options for n threads
}

var reference = product{"slotbench", []string{"--target", "reference"}, func(n int) []string {
	return []string{fmt.Sprint("io-threads ", n), "io-threads-always-active yes"}
}}

// findProducts returns the reference server, and the installed real ones.
func findProducts() []product {
	ioThreads := func(n int) []string { return []string{fmt.Sprint("io-threads ", n), "io-threads-do-reads yes"} }
	proactors := func(n int) []string {
		return []string{fmt.Sprint("proactor_threads=", n), fmt.Sprint("maxmemory=", n, "gb")} // it wants 256 MiB for each thread
	}
	found := []product{reference}
	for _, p := range []product{
		{"redis-server", []string{"--target", "local:redis"}, ioThreads},
		{"redis8-server", []string{"--target", "local:redis"}, ioThreads},
		{"valkey-server", []string{"--target", "local:valkey"}, ioThreads},
		{"dragonfly", []string{"--target", "local:dragonfly"}, proactors},
	} {
		switch command := trial.Find(p.name); len(command) {
		case 0:
		case 1:
			p.flags = append(p.flags, "--binary", command[0])
			found = append(found, p)
		default:
			fmt.Printf("%s is left out: loadgen launches a program, not a command line\n", p.name)
		}
	}
	return found
}

// loadFlags returns the flags for the load of all parts.
func (o options) loadFlags(threads int) []string {
	return []string{
		"--workload", "uniform", "--connections", strconv.Itoa(o.connections), "--pipeline", strconv.Itoa(o.pipeline),
		"--threads", strconv.Itoa(min(threads, o.connections, wire.MaxThreads)), "--format", "json", "--quiet",
	}
}

// measure sends the load to one node of a product with a number of threads.
func (o options) measure(ctx context.Context, p product, threads, clientThreads int, more ...string) (figure, error) {
	out := filepath.Join(trial.Folder(), "run")
	defer os.RemoveAll(out)
	line := slices.Concat([]string{trial.Program("loadgen"), "run", "--nodes", "1", "--rate", "0", "--warmup", "300ms", "--duration", o.length.String()},
		[]string{"--files=false", "--out", out}, p.flags, o.loadFlags(clientThreads), more)
	for _, option := range p.threads(threads) {
		line = append(line, "--server-arg", option)
	}
	var rec results.Record
	_, err := trial.RunJSON(ctx, &rec, line...) // the exit code also tells the verdict, which does not matter here
	if rec.Totals.Succeeded == 0 || rec.Totals.Errors > 0 || rec.Partial != "" || len(rec.Nodes) != 1 || rec.Nodes[0].CPUSeconds == nil {
		return figure{}, fmt.Errorf("%s with %d threads: %w", p.name, threads,
			cmp.Or(err, fmt.Errorf("no complete measurement: %d requests failed. %s", rec.Totals.Errors, rec.Partial)))
	}
	if c := rec.Counters; c != nil && c.Commands != nil {
		if err := trial.Roughly("the throughput", rec.Totals.OpsPerSec, float64(*c.Commands)/rec.Totals.Seconds); err != nil {
			return figure{}, fmt.Errorf("%s with %d threads, against its own count: %w", p.name, threads, err)
		}
	}
	busiest := slices.Max(append(rec.Client.WorkerCPUSeconds, 0)) / rec.Totals.Seconds
	return figure{rec.Totals.OpsPerSec, 1e6 * *rec.Nodes[0].CPUSeconds / float64(rec.Totals.Succeeded), busiest >= clientBoundShare}, nil
}

// benchServers prints the throughput of each server by its number of cores.
func benchServers(ctx context.Context, o options) error {
	products, half := findProducts(), len(o.cpus)/2
	counts, client := trial.Doublings(half), o.cpus[half:]
	all, err := interleave(o.rounds, len(counts)*len(products), func(i int) (figure, error) {
		cores := counts[i/len(products)]
		return o.measure(ctx, products[i%len(products)], cores, len(client), "--server-cpus", cpuList(o.cpus[:cores]), "--client-cpus", cpuList(client))
	})
	if err != nil {
		return err
	}
	fmt.Println("\nServers: thousand requests a second (≥: loadgen was the limit)")
	table := trial.NewTable("cores\t" + strings.Join(lists.Map(products, func(p product) string { return p.name }), "\t"))
	for i, cores := range counts {
		row := strconv.Itoa(cores)
		for j := range products {
			row += "\t" + all[i*len(products)+j].growth(all[j])
		}
		table.Row("%s", row)
	}
	table.Print()
	return nil
}

// benchLoadgen prints loadgen's throughput by its number of threads. A responder
// has one thread, so there is one for each of the other CPUs.
func benchLoadgen(ctx context.Context, o options) error {
	half := len(o.cpus) / 2
	counts, responders := trial.Doublings(min(half, wire.MaxThreads)), o.cpus[half:]
	all, err := interleave(o.rounds, len(counts), func(i int) (figure, error) {
		line := slices.Concat([]string{trial.Program("loadgen"), "calibrate", "--trial", (o.length / 2).String(), "--out", filepath.Join(trial.Folder(), "calibration.json")},
			[]string{"--client-cpus", cpuList(o.cpus[:counts[i]]), "--server-cpus", cpuList(responders)},
			[]string{"--nodes", strconv.Itoa(min(len(responders), counts[i], launch.MaxServers))}, o.loadFlags(counts[i]))
		var c results.CalibrationFile
		_, err := trial.RunJSON(ctx, &c, line...)
		return figure{c.CeilingPerSec, 1e6 / c.PerCPUSecond, c.BusyShare < clientBoundShare}, err
	})
	if err != nil {
		return err
	}
	printCosts("loadgen against responders that do no work (≥: they were the limit)", "threads", counts, all)
	return nil
}

// benchLoops prints the reference server's CPU time for a request by its number
// of event loops.
func benchLoops(ctx context.Context, o options) error {
	half := len(o.cpus) / 2
	counts := trial.Doublings(max(2, half))
	all, err := interleave(o.rounds, len(counts), func(i int) (figure, error) {
		return o.measure(ctx, reference, counts[i], half, "--server-cpus", cpuList(o.cpus)) // otherwise loadgen would lower the server's priority
	})
	if err != nil {
		return err
	}
	printCosts("The reference server by event loops (≥: loadgen was the limit)", "loops", counts, all)
	return nil
}

// printCosts prints a table of throughput and CPU time.
func printCosts(title, counted string, counts []int, all []figure) {
	fmt.Println("\n" + title)
	table := trial.NewTable(counted + "\tthousand requests a second\tCPU µs a request\tover the first")
	for i, f := range all {
		table.Row("%d\t%s\t%.3f\t%.2f", counts[i], f.growth(all[0]), f.cpuMicros, f.cpuMicros/all[0].cpuMicros)
	}
	table.Print()
}
