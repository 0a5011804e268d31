// Command lint runs the checks of go vet and of staticcheck on packages.
// scripts/lint starts it.
package main

import (
	"os"
	"runtime/debug"

	"golang.org/x/tools/go/analysis/suite/vet"
	"honnef.co/go/tools/lintcmd"
	"honnef.co/go/tools/simple"
	"honnef.co/go/tools/staticcheck"
	"honnef.co/go/tools/stylecheck"
	"honnef.co/go/tools/unused"
)

// gcPercent and memoryBytes make the garbage collector run less often while
// there is enough memory. Without them, garbage collection takes up much of the
// run time.
const (
	gcPercent   = 400
	memoryBytes = 2 << 30
)

func main() {
	debug.SetGCPercent(gcPercent)
	debug.SetMemoryLimit(memoryBytes)
	command := lintcmd.NewCommand("lint")
	command.ParseFlags(os.Args[1:])
	command.AddAnalyzers(simple.Analyzers...)
	command.AddAnalyzers(staticcheck.Analyzers...)
	command.AddAnalyzers(stylecheck.Analyzers...)
	command.AddAnalyzers(unused.Analyzer)
	command.AddBareAnalyzers(vet.Suite...)
	command.Run()
}
