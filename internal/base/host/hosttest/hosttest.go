// Package hosttest holds descriptions of machines of 1 to 192 CPUs, for tests and trials.
// They are made up, after the layouts of usual machines.
//
//	1, 2        no SMT
//	4           2 cores; neighbouring CPUs are siblings
//	16, 192     2 NUMA nodes; CPU n and n + half are siblings
//	64          arm64: no SMT, one node
//	16-quota    16, in a container with a quota of 2.5 CPUs and 1 GiB
//	16-cpuset   16, of which 3-6 and 12-13 are allowed
package hosttest

import (
	"embed"
	"os"
	"path/filepath"

	"slotbench/internal/base/host"
)

//go:embed machines
var files embed.FS

// Names lists the machines.
var Names = []string{"1", "2", "4", "16", "16-quota", "16-cpuset", "64", "192"}

func text(name string) []byte {
	text, err := files.ReadFile("machines/" + name + ".json")
	if err != nil {
		panic(err)
	}
	return text
}

// Machine returns the machine with one of the Names.
func Machine(name string) host.Machine {
	m, err := host.Parse(text(name))
	if err != nil {
		panic(err)
	}
	return m
}

// Env writes a machine's description into dir. It returns the NAME=VALUE with which
// loadgen takes that machine's defaults.
func Env(dir, name string) (string, error) {
	file := filepath.Join(dir, "machine-"+name+".json")
	return host.Variable + "=" + file, os.WriteFile(file, text(name), 0o600)
}
