package tables

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/base/host"
	"slotbench/internal/base/lists"
	"slotbench/internal/text/human"
	"slotbench/internal/text/shell"
	"slotbench/results"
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

// Placement says who used those CPUs.
func Placement(rec *results.Record) string {
	c := &rec.Config
	servers, _ := host.ParseCPUs(c.ServerCPUs) // a list that is none pins nothing
	load, _ := host.ParseCPUs(c.ClientCPUs)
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
		return "servers on " + c.ServerCPUs + ", shared with loadgen"
	}
	return "servers on " + c.ServerCPUs + ", loadgen on " + c.ClientCPUs
}

// secretOption matches an option of a server or a library with a secret as its value. Records
// keep these, while passwords in addresses never reach them.
var secretOption = regexp.MustCompile(`(?i)\b([\w-]*(?:pass|password|auth|secret|token)[ =])\S.*`)

// WithoutSecret returns the value of a flag such as --server-arg without a secret in it.
func WithoutSecret(value string) string { return secretOption.ReplaceAllString(value, "${1}SECRET") }

// Commands returns the commands that made some runs, for human.Document. They lack --out, since
// that folder is taken.
func Commands(records ...*results.Record) string {
	var commands []string
	for _, rec := range records {
		if command := commandLine(rec.Command); command != "" && !slices.Contains(commands, command) {
			commands = append(commands, command)
		}
	}
	return strings.Join(commands, "\n")
}

func commandLine(words []string) string {
	if len(words) == 0 {
		return ""
	}
	kept := []string{filepath.Base(words[0])}
	for i := 1; i < len(words); i++ {
		switch {
		case words[i] == "--out":
			i++
		case !strings.HasPrefix(words[i], "--out="):
			kept = append(kept, withoutSecrets(words[i]))
		}
	}
	return strings.Join(lists.Map(kept, shell.Word), " ")
}

// quotedValue matches the parts of a system's own flags between which a secret may end.
var quotedValue = regexp.MustCompile(`"[^"]*"|'[^']*'|\S+`)

// withoutSecrets is WithoutSecret for an argument, which may be a system with its flags.
func withoutSecrets(word string) string {
	if !strings.Contains(word, " -") {
		return WithoutSecret(word)
	}
	return quotedValue.ReplaceAllStringFunc(word, func(part string) string {
		if quote := part[:1]; len(part) > 1 && strings.Contains(`"'`, quote) && strings.HasSuffix(part, quote) {
			return quote + WithoutSecret(part[1:len(part)-1]) + quote
		}
		return WithoutSecret(part)
	})
}
