// Package replayprep fits the replay of MONITOR logs to a target. It decides which names the
// keys get, loads the scripts, and finds the keys that scripts have left. It sends no load.
//
// Another client may begin to use an existing server at any time, and with the recorded names.
// So it is not enough that the server is empty: only --overwrite lets a replay write these names.
//
//	target                                  names of the keys   RDB files
//	local, or empty with --overwrite        as recorded         restored
//	holds keys, and the logs only read      as recorded         not read
//	empty, and there is nothing to write    as recorded         there are none
//	any other, or --key-prefix is given     with the prefix     restored under the prefix
package replayprep

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"slotbench/internal/app/engine/targetstate"
	"slotbench/internal/base/notice"
	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/text/human"
	"slotbench/targets/nodes"
	"slotbench/workloads/replay"
)

var (
	keysNotRestored = notice.Define("replay_keys_not_restored", notice.Note, "hits")
	logMissing      = notice.Define("replay_log_missing", notice.Warning, "skew", "skew.after")
	noSubscribers   = notice.Define("replay_without_subscribers", notice.Warning, "cpu")
	clientsMixed    = notice.DefineProminent("replay_clients_mixed")
	fewerClients    = notice.Define("replay_fewer_clients", notice.Note)
)

// Settings holds what the user has chosen for a replay.
type Settings struct {
	GivenPrefix  bool
	Overwrite    bool
	Connections  int  // 0: not given
	KeepsClients bool // the driver can send a recorded load
}

// Fit returns the options of a replay for a target. It only reads from the target.
func Fit(ctx context.Context, o replay.Options, target targetstate.Target, s Settings) (replay.Options, notice.List) {
	o.Confined = target.Shared() && !s.Overwrite
	survey := o.Survey
	if survey == nil {
		return o, nil
	}
	ours := !target.Attached() || (!target.Shared() && s.Overwrite)
	restores := survey.Keys > 0 && (s.GivenPrefix || !target.Shared())
	o.ReadOnly = !survey.Changes && !restores
	if target.Attached() && !o.ReadOnly && !s.Overwrite {
		o.Confined = true
	}
	if !s.GivenPrefix && (o.ReadOnly || ours) {
		o.Prefix = ""
	}
	if s.KeepsClients {
		o.Clients = min(survey.Clients*o.Amplify, cmp.Or(s.Connections, replay.MaxClients))
		// Consent and repair cover only the target's own database.
		harmless := o.ReadOnly || (o.Prefix == "" && ours)
		o.Databases = harmless && hasDatabase(ctx, target, slices.Max(append([]int{0}, survey.Databases...)))
	}
	o.HasHPEXPIRE = mayUseHPEXPIRE(ctx, target, survey)
	o.Libraries = nil
	if !o.Confined && callsFunctions(survey) {
		if _, err := target.Cluster.Command(ctx, 0, "FUNCTION", "LIST"); err == nil {
			o.Libraries = survey.Libraries
		}
	}
	return o, caveats(&o, s)
}

// mayUseHPEXPIRE reports whether the logs have HEXPIRE, and the target lists its form in milliseconds.
func mayUseHPEXPIRE(ctx context.Context, target targetstate.Target, survey *replay.Survey) bool {
	for use := range survey.Uses {
		if use.Name == "HEXPIRE" {
			about, err := target.Cluster.Command(ctx, 0, "COMMAND", "INFO", "HPEXPIRE")
			return err == nil && strings.Contains(strings.ToUpper(about), "HPEXPIRE")
		}
	}
	return false
}

// Comparable returns the part of a recording's cost that a faithful replay causes too. It leaves out
// the hits and misses if the recorded product or that of the target counts them in its own way.
func Comparable(original *traffic.Cost, survey *replay.Survey, recorded, target product.Product) *traffic.Cost {
	alike := recorded.CountsLookupsLikeRedis && target.CountsLookupsLikeRedis
	if original == nil || survey == nil || !survey.LookupsDiffer || alike {
		return original
	}
	cost := *original
	cost.Hits = -1
	cost.Misses = -1
	return &cost
}

// hasDatabase reports whether a replay may use the databases up to db. A user who names a
// database has set only that one aside.
func hasDatabase(ctx context.Context, target targetstate.Target, db int) bool {
	access := target.Cluster.Access()
	if target.IsCluster() || access.DB != 0 || access.KeysOnly {
		return false
	}
	client := redisclient.New(nodes.ClientOptions(access, target.Topology.Nodes[0]))
	defer client.Close()
	return client.Do(ctx, "SELECT", db).Err() == nil
}

// caveats returns how the replay will differ from the recording, as far as that is known beforehand.
func caveats(o *replay.Options, s Settings) notice.List {
	survey := o.Survey
	notices := survey.Coverage()
	if o.ReadOnly && survey.Keys > 0 {
		notices.Addf(keysNotRestored, "the log only reads, so it is replayed on the keys that the system holds; "+
			"--key-prefix restores the recorded keys next to them")
	}
	if survey.Unlogged > 0 && !o.Recording {
		notices.Addf(logMissing, "no log has a request for %s in a row: the log of a node seems to be missing",
			human.Counted(survey.Unlogged, "slot"))
	}
	if survey.Publishes {
		notices.Addf(noSubscribers, "clients that subscribed before the log began are missing, so a PUBLISH may cost less and send fewer bytes than it did")
	}
	switch {
	case !s.KeepsClients:
		notices.Addf(clientsMixed, "the recorded clients lose their order, pipelines and transactions, "+
			"which need the default driver, without --connect-ramp")
	case s.Connections > o.Clients:
		notices.Addf(fewerClients, "--connections is only a limit: the replay has %s, as recorded; --amplify multiplies them",
			human.Counted(o.Clients, "client"))
	}
	return notices
}
