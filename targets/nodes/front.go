package nodes

import (
	"errors"

	"slotbench/internal/redis/keyspace"
	"slotbench/targets"
)

// Front describes something that takes requests in place of the servers, so that
// their own figures cannot be read: it has no INFO, or its INFO may be that of any
// one of them. All that INFO would report is then unknown.
type Front struct {
	Product, Version string
	Why              string // completes "the system …"
	KeysOnly         bool   // as in targets.Access
	// Denied means that there is no proxy: the servers are reached, but forbid INFO to the user.
	Denied bool
}

// describe returns the description of a target behind the front.
func (f *Front) describe(cluster bool) targets.Description {
	d := targets.Description{Product: f.Product, Version: f.Version, Mode: "standalone", Settings: map[string]string{}, Unseen: f.Why}
	if cluster {
		d.Mode = "cluster"
	}
	return d
}

// keyspace returns what is known of the keys behind the front. Keys that read finds
// exist, but others may too. If repeated is set, an earlier node has the same
// address, and has counted these keys.
func (f *Front) keyspace(repeated bool, read func() keyspace.Keyspace) keyspace.Keyspace {
	why := errors.New("it " + f.Why)
	if f.KeysOnly || repeated {
		return keyspace.Unknown(why)
	}
	return read().OrMore(why)
}

// Front returns what stands before the servers, or nil.
func (n *Nodes) Front() *Front { return n.options.Front }
