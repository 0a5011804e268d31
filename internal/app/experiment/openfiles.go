package experiment

import (
	"slotbench/internal/app/engine/preflight"
	"slotbench/internal/app/run"
	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
)

var clientsCapped = notice.Define("clients_capped_by_files", notice.Note)

// CappedClients says if a limit on open files keeps pilots from giving local systems as many
// clients as they might. Each client connects to every server, and all systems get the same
// clients, so the largest cluster decides. A limit of 0 is unknown.
func CappedClients(setups []*run.Setup, files uint64) (notices notice.List) {
	largest, from := 0, 0
	for _, s := range setups {
		servers := s.System.NodeCount()
		if s.Plan.Reads != nil { // only then do clients connect to replicas
			servers *= 1 + s.System.Replicas
		}
		if !s.System.Attached() && servers > largest {
			largest = servers
			from = s.Plan.Connections
		}
	}
	if largest == 0 || files == 0 || !SearchesConnections(setups) {
		return nil
	}
	if allowed, most, needed := preflight.ClientsByFiles(largest, from, files); allowed < most {
		notices.Addf(clientsCapped, "open files allow no more than %s, since the largest system has %s and only %s files may be open; "+
			"ulimit -n %d allows %s (it may need root, or docker's --ulimit nofile)",
			human.Counted(allowed, "client"), human.Counted(largest, "server"), human.Count(int64(files)), needed, human.Count(int64(most)))
	}
	return notices
}
