package system

import (
	"strings"

	"slotbench/internal/app"
)

// clusterEnabled is the reserved option that the user may set to yes or no. It does not go
// to the servers directly, since the launcher must also form the cluster.
const clusterEnabled = "cluster-enabled"

// clusterModeIn returns "yes" or "no" if the words of a --server-arg choose the mode, and otherwise "".
func (o *Options) clusterModeIn(words []string) string {
	if !o.Product().Gossips || len(words) != 2 || !strings.EqualFold(words[0], clusterEnabled) {
		return ""
	}
	if value := strings.ToLower(words[1]); value == "yes" || value == "no" {
		return value
	}
	return ""
}

// clusterMode returns the last value that the user has given to clusterEnabled, or "".
func (o *Options) clusterMode() (mode string) {
	for _, option := range o.ServerArgs {
		if given := o.clusterModeIn(optionWords(option)); given != "" {
			mode = given
		}
	}
	return mode
}

// LaunchesStandalone reports whether a local Redis, Valkey or reference server starts outside
// cluster mode. One Redis does so by default, whereas one reference node is a cluster.
func (o *Options) LaunchesStandalone() bool {
	switch {
	case !o.Product().Gossips, o.NodeCount() > 1, o.Control == ControlPushed, o.Control == ControlRaft:
		return false
	case o.clusterMode() != "":
		return o.clusterMode() == "no"
	case o.Product().Controls:
		return o.Replicas == 0 && (o.Standalone || o.Control == ControlGossip)
	}
	return true
}

func (o *Options) checkClusterMode() error {
	switch {
	case o.clusterMode() != "no" || o.LaunchesStandalone():
		return nil
	case o.NodeCount() > 1:
		return app.Usagef("--server-arg 'cluster-enabled no' with %d nodes, which form a cluster: use --nodes 1", o.NodeCount())
	}
	return app.Usagef("--server-arg 'cluster-enabled no' with --control %s, which needs a cluster: leave out one of them", o.Control)
}

// refuseClusterMode returns the error for a clusterEnabled that clusterModeIn does not accept.
func (o *Options) refuseClusterMode() error {
	if o.Product().Emulates {
		return app.Usagef("--server-arg cluster-enabled: %s has no such option; use --emulated, or --nodes 2 or more", o.Target)
	}
	return app.Usagef("--server-arg cluster-enabled: want 'cluster-enabled yes' or 'cluster-enabled no'")
}

// ChoosesNodesForReplicas reports whether the system gets a cluster by default because it has replicas.
func (o *Options) ChoosesNodesForReplicas() bool {
	return o.Replicas > 0 && o.Nodes == 0 && o.Cores == 0
}

// DefaultsToCluster reports whether the system has replicas, or is BesideReplicas. A command's
// or a workload's default of one node then does not apply.
func (o *Options) DefaultsToCluster() bool {
	return o.Replicas > 0 || (o.BesideReplicas && !o.Emulated)
}
