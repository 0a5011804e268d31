package main

import (
	"testing"

	"slotbench/internal/text/cli/helptest"
	"slotbench/server"
)

func TestReferenceIsCurrent(t *testing.T) {
	const lead = "Each option is listed with its default on a machine with one CPU. [The built-in server](reference-server.md) explains them.\n"
	const oneProcessor = 1
	options := server.ParameterHelp(server.ProgramConfig(oneProcessor))
	helptest.CheckReference(t, "server-options", "The options of server", lead+"\n```text\n"+options+"```\n")
}
