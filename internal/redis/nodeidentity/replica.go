package nodeidentity

import (
	"errors"
	"fmt"

	"slotbench/internal/redis/serverinfo"
)

// ErrOtherReplica is the error of a connection that has not reached the replica of OfReplica.
var ErrOtherReplica = errors.New("the address leads to several servers, as a reader endpoint does, or the replica has restarted " +
	"(run_id differs between connections): name one replica's own address, or the primary")

// OfReplica returns a Roster for a replica outside a cluster. It expects the server with
// that run_id at every address. A reader endpoint spreads connections over replicas, which
// differ in their keys and in the meaning of a SCAN cursor.
func OfReplica(runID string) *Roster {
	r := New(nil)
	r.runID = runID
	return r
}

func (r *Roster) proveRun(ask Ask) error {
	replies, err := ask([]string{"INFO", "server"})
	if err != nil {
		return err
	}
	if err := replies[0].Err(); err != nil {
		return fmt.Errorf("ask the replica for its run_id: %w", err)
	}
	if serverinfo.Parse(replies[0].Text)["run_id"] != r.runID {
		return ErrOtherReplica
	}
	return nil
}
