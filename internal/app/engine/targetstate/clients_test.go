package targetstate

import (
	"slices"
	"testing"

	"slotbench/internal/base/lists"
)

func TestOtherClientsAreNeitherNodesNorTheRun(t *testing.T) {
	const list = `id=1 addr=exporter cmd=info
id=2 addr=node cmd=restore-asking
id=3 addr=application cmd=restore
id=4 addr=replica name=repl_ctrl_1
id=5 addr=replica name=repl_flow_1
id=6 addr=worker name=repl_worker
id=7 addr=run cmd=client|list
`
	got := lists.Map(clientsBefore(list, 7), func(c Client) string { return c["addr"] })
	if want := []string{"exporter", "application", "worker"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
