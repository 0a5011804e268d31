package gossip

import "cmp"

// Identity holds the properties of a node that never change.
type Identity struct {
	ID      string // 40 hex digits
	Host    string // "": use the address at which another node first reaches this one
	Port    int    // port for clients
	TLSPort int    // alternate port: the TLS port, or the plain port if Port uses TLS; 0: none
	BusPort int
}

// Settings holds the parameters that may change while the node runs. They
// correspond to Redis's configuration parameters.
type Settings struct {
	TimeoutMillis     int64 // cluster-node-timeout: a node that does not answer for this long is suspected
	ValidityFactor    int   // cluster-replica-validity-factor: the maximum age of a replica's data at an election, in node timeouts; 0: no limit
	PrimaryPingMillis int64 // repl-ping-replica-period: added to the limit above, since an idle primary sends nothing between two pings
	MigrationBarrier  int   // cluster-migration-barrier: the number of working replicas that a primary must keep when one of them moves away
	ReplicaMigration  bool  // cluster-allow-replica-migration
	FullCoverage      bool  // cluster-require-full-coverage: one slot without a working owner stops the whole cluster
	NoFailover        bool  // cluster-replica-no-failover

	// The address that other nodes and clients should use. "" and 0 mean the
	// address that the node has discovered itself.
	AnnounceHost                                   string
	AnnouncePort, AnnounceTLSPort, AnnounceBusPort int

	Hostname string // cluster-announce-hostname
	Nodename string // cluster-announce-human-nodename
}

// DefaultSettings returns Redis's defaults.
func DefaultSettings() Settings {
	return Settings{TimeoutMillis: 15000, ValidityFactor: 10, PrimaryPingMillis: 10_000, MigrationBarrier: 1, ReplicaMigration: true, FullCoverage: true}
}

// Configure changes the settings of a running node.
func (m *Machine) Configure(l Local, s Settings) {
	m.begin(l)
	m.configure(s)
	m.topologyChanged()
	m.end()
}

func (m *Machine) configure(s Settings) {
	self := m.self
	self.port = cmp.Or(s.AnnouncePort, m.identity.Port)
	self.tlsPort = cmp.Or(s.AnnounceTLSPort, m.identity.TLSPort)
	self.busPort = cmp.Or(s.AnnounceBusPort, m.identity.BusPort)
	switch {
	case s.AnnounceHost != "":
		self.host = s.AnnounceHost
	case m.settings.AnnounceHost != "":
		self.host = m.identity.Host // until a connection from another node shows this node's address
	}
	self.hostname, self.nodename = s.Hostname, s.Nodename
	self.set(NoFailover, s.NoFailover)
	m.settings = s
	clear(m.due) // check all nodes again, since the new timeout may be shorter
}
