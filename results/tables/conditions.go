package tables

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"slotbench/internal/base/host"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/product"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
	"slotbench/results"
	"slotbench/results/assess"
	"slotbench/results/maxmemory"
)

// This file words what somebody needs to repeat a run: its CPUs and its command.

var trademarks = strings.NewReplacer("(R)", "", "(TM)", "", " Processor", "", " CPU", "", " @", "")

// CPUs describes the machine that sent the load of a run, or returns "".
func CPUs(rec *results.Record) string {
	e := &rec.Environment
	if e.CPUs == 0 {
		return ""
	}
	text := fmt.Sprint(e.CPUs, " × ", cmp.Or(strings.TrimSpace(trademarks.Replace(e.CPUModel)), e.Arch))
	if e.CPUQuota > 0 {
		text += fmt.Sprintf(" with a quota of %.3g", e.CPUQuota)
	}
	return text
}

// BuiltIn is what reports call the server of the target "reference".
const BuiltIn = "built-in server"

// ProductName returns a stored product for people. JSON and CSV keep results.ProductText.
func ProductName(stored string) string {
	if label := results.ProductText(stored); label != product.ReferenceLabel {
		return label
	}
	return BuiltIn
}

// LabelText returns a label of JSON or CSV, such as "the reference cluster (3 nodes)", for people.
func LabelText(label string) string {
	name := "the " + BuiltIn
	return strings.NewReplacer(product.ReferenceLabel, name, product.StandaloneReferenceLabel, name).Replace(label)
}

// TargetName returns the name of a run's target for people, such as "Redis 7.0.15".
func TargetName(t results.Target) string {
	if t.Product == product.Reference {
		return "the " + BuiltIn
	}
	if t.Service != "" {
		return productName(t.Product, t.Version) + " on " + product.Named(t.Service).String()
	}
	return productName(t.Product, t.Version) + product.ThreadsIn(t.Settings).Suffix()
}

// productName returns a product with its version.
func productName(name, version string) string {
	return strings.TrimSpace(product.Named(name).String() + " " + version)
}

var methodNames = map[string]string{"key-by-key": "key by key", "": "not seen"}

// Method says how the slots of a run moved.
func Method(rec *results.Record) string {
	return Distinct(lists.Map(rec.Migrations, func(m results.Migration) string { return cmp.Or(methodNames[m.Strategy], m.Strategy) }))
}

// Shape returns the nodes, with the threads of each if it has several, divides keys by them, or has --cores.
func Shape(rec *results.Record) string {
	nodes := human.Counted(rec.NodesAtStart(), "node")
	switch own, each := product.ThreadsIn(rec.Target.Settings), assess.ThreadsOfNode(rec); {
	case len(own) > 1:
		return nodes + own.Suffix()
	case len(own) == 1 || each > 1 || rec.Config.Cores > 0:
		return nodes + " × " + human.Counted(each, "thread")
	}
	return nodes
}

// MemoryLimit returns the maxmemory of all servers of a local system together, or "" if they have none.
func MemoryLimit(rec *results.Record) string {
	if limit := maxmemory.Of(&rec.Config, &rec.Target, rec.NodesAtStart()); limit.Bytes > 0 {
		return human.Bytes(limit.Bytes) + " in all"
	}
	return ""
}

// Placement says who used those CPUs.
func Placement(rec *results.Record) string {
	c := &rec.Config
	servers, _ := host.ParseCPUs(c.ServerCPUs) // a list that is none pins nothing
	load, _ := host.ParseCPUs(c.ClientCPUs)
	own := "servers on " + host.CPURanges(servers)
	if m := (*host.Machine)(rec.Environment.Machine); m != nil && c.Cores > 0 && m.CoresOf(servers) < len(servers) {
		own += " (" + human.Counted(m.CoresOf(servers), "core") + " with SMT)"
	}
	switch overlap := slices.ContainsFunc(servers, func(cpu int) bool { return slices.Contains(load, cpu) }); {
	case rec.Environment.CPUs == 0:
		return ""
	case len(rec.Agents) > 0:
		return "load from " + human.Counted(len(rec.Agents), "agent")
	case !rec.Environment.SharedHost:
		return "with no known server on them"
	case len(servers) == 0:
		return "shared with loadgen"
	case len(load) == 0 || overlap:
		return own + ", shared with loadgen"
	}
	return own + ", loadgen on " + host.CPURanges(load)
}

// Commands returns the commands that made some runs, for human.Document. They lack --out, since
// that folder is taken.
func Commands(records ...*results.Record) string {
	var commands []string
	for _, rec := range records {
		if command := shell.Join(CommandLine(rec)); command != "" && !slices.Contains(commands, command) {
			commands = append(commands, command)
		}
	}
	return strings.Join(commands, "\n")
}

// CommandLine returns the words of the command that Commands shows for a run, or nil if the record has none.
func CommandLine(rec *results.Record) shell.Line {
	if len(rec.Command) == 0 {
		return nil
	}
	line := shell.Line(slices.Clone(rec.Command)).Without("--out")
	line[0] = filepath.Base(line[0])
	return line
}

// KeyCount returns the number of keys that the load of a run can request, or 0 if it is unknown.
func KeyCount(rec *results.Record) int64 {
	if rec.Replay != nil { // a trace has its own keys
		return 0
	}
	return *cmp.Or(rec.ReachableKeys, &rec.Config.Keys)
}
