package report

import (
	"fmt"
	"strings"

	"slotbench/internal/text/human"
	"slotbench/results"
	"slotbench/results/sent"
)

func configText(rec *results.Record) string {
	c := rec.Config
	text := fmt.Sprintf("--driver %s, %s", c.Driver, human.Counted(c.Threads, "thread"))
	if keys := sent.Keys(rec); keys != "" {
		text += ", " + keys
	}
	text += fmt.Sprintf(", seed %d", c.Seed)
	if c.WarmupSeconds > 0 {
		text += fmt.Sprintf(", after a warm-up of %s", human.Seconds(c.WarmupSeconds))
	}
	return listed([]string{text, sent.Options.Text(rec)}, ", ")
}

func machineText(e results.Environment) string {
	parts := []string{strings.TrimSpace(fmt.Sprintf("%s %s", human.Counted(e.CPUs, "CPU"), e.CPUModel)), e.OS + "/" + e.Arch}
	if e.SharedHost {
		parts = append(parts, "shared with the servers")
	}
	if e.StealShare > 0 {
		parts = append(parts, human.Percent(e.StealShare)+" steal time")
	}
	if e.CPUQuota > 0 {
		parts = append(parts, fmt.Sprintf("a CPU quota of %.3g, which held threads back for %s", e.CPUQuota, human.Seconds(e.ThrottledSeconds)))
	}
	if e.OthersShare > 0 {
		parts = append(parts, "other processes used "+human.Percent(e.OthersShare)+" of its CPU time")
	}
	if e.PressureShare > 0 && e.Unchecked != "" {
		parts = append(parts, "no CPU was idle "+human.Percent(e.PressureShare)+" of the time")
	} else if e.PressureShare > 0 {
		parts = append(parts, "tasks waited for a CPU "+human.Percent(e.PressureShare)+" of the time")
	}
	return strings.Join(parts, ", ")
}
