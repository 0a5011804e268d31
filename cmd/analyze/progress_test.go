package main

import (
	"io"
	"testing"

	"github.com/spf13/cobra"

	"slotbench/internal/text/cli/helptest"
	"slotbench/internal/text/live"
)

func TestEveryCommandShowsProgress(t *testing.T) {
	helptest.CheckProgress(t, func(stderr io.Writer) (*cobra.Command, *live.Line) {
		p := newProgram(nil, io.Discard, stderr)
		return newRoot(p), p.progress
	}, map[string]string{"analyze": "without a command, it prints its help"})
}
