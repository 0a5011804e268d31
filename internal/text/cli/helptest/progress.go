package helptest

import (
	"bytes"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/spf13/cobra"

	"slotbench/internal/text/cli"
	"slotbench/internal/text/live"
)

// CheckProgress lets each command take two seconds of a simulated clock, and checks that a terminal
// shows what it does. exempt says for each of the other commands why it needs no line.
func CheckProgress(t *testing.T, program func(stderr io.Writer) (*cobra.Command, *live.Line), exempt map[string]string) {
	root, _ := program(io.Discard)
	for i := range cli.Commands(root) {
		synctest.Test(t, func(t *testing.T) {
			var screen bytes.Buffer
			root, line := program(&screen)
			cmd := cli.Commands(root)[i]
			line.Terminal = true
			stop := line.Start(t.Context())
			root.PersistentPreRun(cmd, nil)
			time.Sleep(2 * time.Second)
			stop()
			if why := exempt[cmd.Name()]; (screen.Len() > 0) == (why != "") {
				t.Errorf("%s shows %q, and is exempt because %q: want either progress or a reason", cmd.CommandPath(), &screen, why)
			}
		})
	}
}
