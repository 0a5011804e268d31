package main

import (
	"testing"

	"slotbench/internal/text/cli"
)

func TestHelpFitsATerminal(t *testing.T) {
	for _, line := range cli.WideHelp(newRoot(newProgram(nil, nil))) {
		t.Errorf("help line is too wide: %s", line)
	}
}
