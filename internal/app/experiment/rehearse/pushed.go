// The functions in this file hold what differs if the rehearsal runs on Dragonfly.

package rehearse

import (
	"fmt"

	"slotbench/internal/app"
	"slotbench/internal/app/lostwrites"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/product"
	"slotbench/internal/text/human"
	"slotbench/targets/products"
)

// CanRehearse reports whether a rehearsal can run on a product.
func CanRehearse(p products.Product) bool { return p.Gossips || isPushed(p.Target) }

// isPushed reports whether the slots of a target move by pushed configurations.
func isPushed(target string) bool { return product.Named(products.Find(target).Name).DflyCluster }

func (r *Report) isPushed() bool { return isPushed(r.Rehearsal.Target) }

func isDragonflyFile(in keyset.Note) bool { return in.Dump.Dragonfly.Version != "" }

// checkSameMigration returns an error if only one of source and target is Dragonfly: neither
// the times nor the commands would apply. Keys outside a cluster may go to any chosen product.
func (e *Experiment) checkSameMigration(s *source) error {
	switch pushed := product.Named(s.Product).DflyCluster; {
	case s.Product == "", pushed == isPushed(e.target(s)), s.url == "" && e.Target != "":
		return nil
	case e.Target == "":
		return app.Usagef("the source is Dragonfly, whose migrations can only be rehearsed on Dragonfly: install it here, or name it with --binary PATH")
	}
	return app.Usagef("--target %s does not migrate slots as %s does: leave out --target", e.Target, product.Named(s.Product))
}

// pushedJoining says how new nodes join. A report holds no configuration, since one that
// is pushed when it is out of date deletes keys.
func (r *Report) pushedJoining() human.Line {
	return human.Line{Text: fmt.Sprintf(`Start %s with --cluster_mode=yes. Add each to the cluster's current configuration as a shard `+
		`with empty "slot_ranges" and with its replicas, and push that to all servers (DFLYCLUSTER CONFIG).`, human.Counted(r.newNodes(), "empty server"))}
}

// pushedConsent names the flag that the command of a report lacks, since only the user can give it.
func pushedConsent() human.Line {
	return human.Line{Text: "Dragonfly can lose acknowledged writes when slots move, so that command refuses a cluster with your keys: " + lostwrites.Remedy + "."}
}

// pushedAfterwards says what is left to do after the moves.
func (r *Report) pushedAfterwards() human.Line {
	text := "Then update your copy of the configuration from CLUSTER SHARDS: pushing the old one would delete the moved keys."
	if r.leaving() != "" {
		text += " Push the new one without the emptied nodes, and stop them."
	}
	return human.Line{Text: text}
}
