package diagnosis

import (
	"slices"
	"strings"

	"slotbench/internal/redis/keyspec"
	"slotbench/results"
)

// kindOfCommand returns the kind of cause that a slow command is.
func kindOfCommand(command string) string {
	switch {
	case isScript(command):
		return results.CauseScript
	case keyspec.Of(command).Is(keyspec.Frees):
		return results.CauseDelete
	case forksChild(command):
		return results.CauseFork
	}
	return results.CauseCommand
}

// isOneOf reports whether a command, or its container such as DEBUG, has one of some names.
func isOneOf(command string, names ...string) bool {
	container, _, _ := strings.Cut(command, " ")
	return slices.Contains(names, command) || slices.Contains(names, container)
}

// Blocks reports whether a command may wait for other clients or for replicas.
func Blocks(command string) bool { return keyspec.Of(command).Is(keyspec.Waits | keyspec.WaitsIfAsked) }

func isScript(command string) bool { return keyspec.Of(command).Script() }

func callsCommands(command string) bool { return command == "EXEC" || isScript(command) }

func forksChild(command string) bool { return keyspec.Of(command).Is(keyspec.Forks) }

// replacesKey reports whether a command frees a key's old value, and takes no time otherwise.
func replacesKey(command string) bool { return keyspec.Of(command).Is(keyspec.FreesOld) }

// looksUpKey reports whether a command takes constant time once it has found its key.
func looksUpKey(command string) bool { return keyspec.Of(command).Is(keyspec.Quick) }

// setsExpiry reports whether a command deletes its key if it is given a time in the past.
func setsExpiry(command string) bool { return keyspec.Of(command).Change == keyspec.SetsTTL }

func isSimple(command string) bool { return replacesKey(command) || looksUpKey(command) }

// waitsOffCPU reports whether a command may block a node without using its CPU.
func waitsOffCPU(command string) bool { return keyspec.Of(command).Is(keyspec.Sleeps) }

// senderOf says whether a command is one of the load's or another client's, or "" if that
// is unknown. key is "" if unknown. Anybody can work on the load's keys.
func (n *node) senderOf(command, key string) string {
	load := n.load
	switch sends := isOneOf(command, load.Commands...); {
	case load.Migrates && isOneOf(command, "MIGRATE", "RESTORE-ASKING"):
		return results.OwnClient
	case key != "" && !strings.Contains(key, load.Prefix) && !load.Open:
		return results.OtherClient
	case !sends && (load.Open || isOneOf(command, "PING", "INFO", "TIME", "SLOWLOG", "LATENCY", "COMMANDLOG", "CLUSTER", "DFLYCLUSTER", "HELLO")):
		return "" // slotbench sends these besides any load
	case !sends:
		return results.OtherClient
	}
	own := float64(n.Nodes[n.index].Requests * int64(max(1, load.PerRequest)))
	switch calls := float64(useOf(n.total.commands, command).calls); {
	case calls > 0 && calls-own < largeShare*calls:
		return results.OwnClient
	case own < largeShare*calls && key == "" && !load.Open:
		return results.OtherClient
	}
	return ""
}
