package redis

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/fanout"
	"slotbench/internal/redis/clusternodes"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/inspect"
	"slotbench/internal/redis/nodeidentity"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
	"slotbench/targets/nodes"
)

// AttachOptions holds the options of Attach.
type AttachOptions struct {
	// TLS is the configuration for rediss URLs. Nil means that the system's
	// certificates are trusted. If ServerName is empty, a node's certificate
	// must have the host in the URL, or the hostname by which the node is reached.
	TLS *tls.Config
	// Credentials supplies the user and password that the URL lacks. A password may
	// also come from the environment.
	Credentials endpoint.Credentials
	// Fronts also accepts a proxy behind which the servers cannot be seen. That is
	// enough to send a load, but not to move or copy keys.
	Fronts bool
	// Replicas also accepts a replica outside a cluster. That is enough to read.
	Replicas bool
	// OneReplica makes every connection to a replica prove that it has reached the same server.
	OneReplica bool
	// AnyState also accepts a cluster that does not serve all slots, so
	// that it can be repaired.
	AnyState bool
	// Reach returns the address to which this program must connect, given
	// an address that a node announces. Nil means that the addresses are
	// the same. Reach is not called for the address in the URL.
	Reach func(announced string) string
	// AddressOnly sends all requests to the address in the URL, even if it reports a cluster.
	AddressOnly bool
	// OneNode lets the address of AddressOnly be a node of a cluster, which takes only the
	// keys of its own slots.
	OneNode bool
	// FollowName keeps a standalone server at the address that its host name has now, until
	// the name leads to its promoted replica. Otherwise each connection resolves the name.
	FollowName bool
	// Resolve returns the addresses of a host name. Nil means the system's resolver.
	Resolve func(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// Attach connects to a single server, or to a cluster through one of its nodes.
// It detects which of the two it is. The URL has the form
// redis://[user:password@]host:port, or rediss for TLS. For a cluster, Attach
// uses the primaries, in the order of their slots.
//
// With redis+sentinel://host:port,host:port/NAME it asks Sentinels for the
// server's address. parseURL describes all forms of the URL.
func Attach(ctx context.Context, rawURL string, options AttachOptions) (targets.Cluster, error) {
	n, err := Connect(ctx, rawURL, options)
	if err != nil {
		return nil, err
	}
	return Over(n, rawURL, options)
}

// Over returns a target for nodes that Connect has found. Closing the target
// closes the nodes' connections. If Sentinels monitor the server, the target
// always uses the primary that they choose.
func Over(n *nodes.Nodes, rawURL string, options AttachOptions) (targets.Cluster, error) {
	target, err := parseURL(rawURL)
	if err != nil {
		return nil, errors.Join(err, n.Close())
	}
	c := new(cluster)
	c.Use(n)
	switch access := n.Access(); {
	case target.url.Sentinel:
		c.watch = target.follow(n, options)
		c.tracker = c.watch.tracker
	case !access.Cluster && access.Reach != nil: // Connect has pinned its name
		c.tracker = followName(n, options)
	}
	return c, nil
}

// access returns the options for connecting to the servers of a URL.
func (a address) access(options AttachOptions) nodes.Options {
	c := a.url.Connection(options.TLS)
	return nodes.Options{Username: c.Username, Password: c.Password, TLS: c.TLS, NamePerNode: c.NamePerNode, DB: c.DB}
}

// Connect finds the nodes for a URL in the same way as Attach, but accepts any
// product.
func Connect(ctx context.Context, rawURL string, options AttachOptions) (*nodes.Nodes, error) {
	n, err := findNodes(ctx, rawURL, options)
	form, _ := endpoint.FormOf(rawURL)
	switch {
	case err != nil:
	case n.ReplicaOf() != "" && (!options.Replicas || form.Sentinel):
		return closeUnlessUsable(n, fmt.Errorf("the server is a replica of %s: attach to its primary", n.ReplicaOf()))
	case n.Front() == nil || options.Fronts:
	case n.Front().Denied:
		return closeUnlessUsable(n, fmt.Errorf("%s %s, which this command needs", endpoint.Redacted(rawURL), n.Front().Why))
	default:
		return closeUnlessUsable(n, fmt.Errorf("%s %s: name the servers themselves", endpoint.Redacted(rawURL), n.Front().Why))
	}
	return n, err
}

func findNodes(ctx context.Context, rawURL string, options AttachOptions) (*nodes.Nodes, error) {
	target, err := parseURL(rawURL)
	if err != nil {
		return nil, err
	}
	access := target.access(options)
	node := target.url.Hosts[0]
	reachable := node
	if target.url.Sentinel {
		if node, err = inspect.PrimaryOf(ctx, target.url, options.TLS, options.Credentials); err != nil {
			return nil, err
		}
		access.Reach = options.Reach // the Sentinels announce addresses, as a cluster does
		reachable = slot.NodeAt(targets.Access{Reach: access.Reach}.Dial(node.Addr()))
	}
	if err := checkTLS(ctx, reachable, access); err != nil {
		return closeUnlessUsable(nil, err)
	}
	login := options.Credentials.Complete(ctx, target.url.Connection(options.TLS), reachable.Addr())
	access.Username = login.Username
	access.Password = login.Password
	access.NewPassword = login.NewPassword
	if options.FollowName && !target.url.Sentinel {
		access.Reach = options.pin(ctx, node)
	}
	asked := nodes.New(access, []slot.Node{node})
	info, err := asked.Info(ctx, 0)
	if err != nil {
		if access.Front, err = frontWithoutInfo(ctx, login, reachable, err); err != nil {
			return closeUnlessUsable(asked, target.explainTLS(ctx, reachable, err))
		}
		_ = asked.Close() // its connections have failed, or are idle
		asked = nodes.New(access, []slot.Node{node})
	}
	if err := checkWantsPassword(ctx, asked, login); err != nil {
		return closeUnlessUsable(asked, err)
	}
	isCluster, err := classify(ctx, asked, info)
	if err != nil {
		return closeUnlessUsable(asked, err)
	}
	asked.Recognize(ctx, info, isCluster)
	if options.OneReplica && asked.ReplicaOf() != "" {
		_ = asked.Close() // its connections have proved nothing
		return holdToReplica(ctx, access, node, info)
	}
	if !isCluster {
		return closeUnlessUsable(asked, asked.CheckDatabase(ctx))
	}
	defer asked.Close()
	access.Service = asked.Service()
	access.Product = info.Traits()
	view, err := asked.View(ctx, 0)
	if options.AddressOnly || saysNoCluster(err) { // Envoy's INFO always reports a cluster
		front, err := frontOfAddress(ctx, asked, info, view, err)
		if err != nil && !(options.OneNode && errors.Is(err, ErrRedirects)) {
			return closeUnlessUsable(nil, fmt.Errorf("%s: %w", node.Addr(), err))
		}
		access.Front = cmp.Or(access.Front, front)
		one := nodes.New(access, []slot.Node{node})
		return closeUnlessUsable(one, one.CheckDatabase(ctx))
	}
	if err != nil {
		return closeUnlessUsable(nil, err)
	}
	access.Cluster, access.Reach = true, options.Reach
	access = access.ReachedBy(ctx, asked, view, node.Host)
	access.Front = cmp.Or(access.Front, frontOfShards(view, targets.Access{Reach: access.Reach}.Dial, info))
	if access.Front == nil || access.Front.Denied { // behind a front, any server may answer
		access.Roster = nodeidentity.New(nodeidentity.MembersOf(view))
	}
	access.Bypassed = options.bypassed(ctx, node, view, targets.Access{Reach: access.Reach}.Dial)
	all := nodes.New(access, primaries(view))
	if options.AnyState {
		return all, nil
	}
	if err := checkServes(ctx, all); err != nil {
		return closeUnlessUsable(all, err)
	}
	return closeUnlessUsable(all, all.CheckDatabase(ctx))
}

// probeConnections is the number of connections that look for other servers behind the
// address of a replica.
const probeConnections = 8

// holdToReplica returns Nodes whose connections must all reach the replica that has sent
// info. It opens some at once, so that a reader endpoint is refused before any work.
func holdToReplica(ctx context.Context, access nodes.Options, node slot.Node, info serverinfo.Info) (*nodes.Nodes, error) {
	if info["run_id"] == "" {
		return closeUnlessUsable(nil, fmt.Errorf("%s is a replica that hides its run_id, so its connections may reach different servers: "+
			"name the primary", node.Addr()))
	}
	access.Roster = nodeidentity.OfReplica(info["run_id"])
	one := nodes.New(access, []slot.Node{node})
	one.Recognize(ctx, info, false)
	if one.ReplicaOf() == "" {
		return closeUnlessUsable(one, fmt.Errorf("%s no longer answers as a replica: name one replica's own address, or the primary", node.Addr()))
	}
	for range probeConnections {
		conn, err := nodes.Connect(ctx, one.Access(), node.Addr())
		if err != nil {
			return closeUnlessUsable(one, err)
		}
		defer conn.Close() // a balancer may choose the server with the fewest connections
	}
	return closeUnlessUsable(one, one.CheckDatabase(ctx))
}

// closeUnlessUsable returns the nodes if err is nil. Otherwise it closes their
// connections, and returns the error with advice.
func closeUnlessUsable(n *nodes.Nodes, err error) (*nodes.Nodes, error) {
	if err == nil {
		return n, nil
	}
	if n != nil {
		_ = n.Close() // err matters more than an error from Close
	}
	if strings.Contains(err.Error(), "NOPERM") {
		err = fmt.Errorf("%w (to read the state of the server, the user needs %s, in addition to the workload's commands: ACL SETUSER USER %s)", err, neededRules, neededRules)
	}
	return nil, endpoint.ExplainLogin(err)
}

// neededRules lists the ACL rules that a user needs for the checks of Attach.
const neededRules = "+info +select +cluster|nodes +cluster|info +cluster|slots"

// explainTLS returns err. If the cause is that the server requires TLS, the
// returned error says so.
func (a address) explainTLS(ctx context.Context, node slot.Node, err error) error {
	if a.url.TLS || nodes.IsErrorReply(err) {
		return err
	}
	return endpoint.ExplainTLS(ctx, node.Addr(), err)
}

// checkTLS returns an error if TLS is configured but the server does not use
// it.
func checkTLS(ctx context.Context, node slot.Node, access nodes.Options) error {
	if access.TLS == nil {
		return nil
	}
	connection := endpoint.Connection{TLS: access.TLS, NamePerNode: access.NamePerNode}
	return endpoint.CheckTLS(ctx, node.Addr(), connection.TLSFor(node.Addr()), endpoint.HandshakeTimeout)
}

// checkWantsPassword returns an error if a password was given for a server that has
// none. go-redis does not notice that, but the AUTH of every other client fails.
func checkWantsPassword(ctx context.Context, asked *nodes.Nodes, login endpoint.Connection) error {
	if login.Username != "" || login.Password == "" {
		return nil
	}
	if _, err := asked.Do(ctx, 0, "AUTH", login.Password); nodes.IsErrorReply(err) && strings.Contains(err.Error(), "without any password") {
		return errors.New("the server has no password for its default user: leave the password out, or name a user with --user")
	}
	return nil
}

// classify reports whether the server is a node of a cluster. It returns an
// error if the server cannot be a target.
func classify(ctx context.Context, asked *nodes.Nodes, info serverinfo.Info) (isCluster bool, err error) {
	if info["redis_mode"] == "sentinel" || info["server_mode"] == "sentinel" { // the first is Redis's field, the second Valkey's
		return false, fmt.Errorf("the server is a Sentinel, which holds no keys: to measure the servers that it watches, use redis+sentinel://host:port/NAME")
	}
	return asked.InCluster(ctx, 0, info).Get()
}

// primaries returns the primaries in a view, in the order of their first slots.
// Primaries without slots come last. Those with the same address count as one.
func primaries(view clusternodes.View) []slot.Node {
	sorted := slices.Clone(view.Primaries)
	first := func(p clusternodes.Primary) int {
		lowest := int(slot.MaxCount)
		for _, r := range p.Owned {
			lowest = min(lowest, int(r.First))
		}
		return lowest
	}
	slices.SortFunc(sorted, func(a, b clusternodes.Primary) int {
		return cmp.Or(cmp.Compare(first(a), first(b)), cmp.Compare(a.Addr(), b.Addr()))
	})
	var found []slot.Node
	for _, p := range sorted {
		if !slices.ContainsFunc(found, func(n slot.Node) bool { return n.Addr() == p.Addr() }) {
			found = append(found, p.Node)
		}
	}
	return found
}

// checkServes returns an error if a node of the cluster cannot be reached, or
// if the node reports that the cluster is down.
func checkServes(ctx context.Context, all *nodes.Nodes) error {
	list := all.List()
	states, err := fanout.Map(ctx, list, fanout.NoTimeout, func(ctx context.Context, i int, node slot.Node) (serverinfo.Info, error) {
		state, err := awaitJoined(ctx, all, i)
		if wrong, is := errors.AsType[nodeidentity.WrongNode](err); is {
			return nil, wrong
		}
		if err != nil && !nodes.IsErrorReply(err) {
			return nil, endpoint.Unreached(err, node.Addr(), all.Access().Dial(node.Addr()))
		}
		return state, err
	})
	i := slices.IndexFunc(states, func(state serverinfo.Info) bool { return state["cluster_state"] != "ok" })
	if i > 0 && states[i] == nil && err != nil {
		if t, failed := all.Topology(ctx); failed == nil && t.Slots(i) == 0 {
			return fmt.Errorf("%w. It has no slots: if it has just failed over, try again after cluster-node-timeout", fanout.First(err))
		}
	}
	if i < 0 || (states[i] == nil && err != nil) {
		return fanout.First(err)
	}
	if t, err := all.Topology(ctx); err == nil {
		if missing, err := all.Unserved(ctx, t, nil); err == nil && len(missing) > 0 {
			return fmt.Errorf("the cluster is not serving requests: %w", nodes.UnservedError(missing))
		}
	}
	return fmt.Errorf("node %s: the cluster is not serving requests: cluster_state:%s, %s of %d slots assigned",
		list[i].Addr(), states[i]["cluster_state"], states[i]["cluster_slots_assigned"], slot.DefaultCount)
}

// A primary that has just joined reports the cluster as down for up to 5 s.
const (
	rejoinLimit = 8 * time.Second
	rejoinPoll  = 100 * time.Millisecond
)

// awaitJoined returns a node's CLUSTER INFO. It waits for a primary without slots that does not serve yet.
func awaitJoined(ctx context.Context, all *nodes.Nodes, i int) (state serverinfo.Info, err error) {
	for end := time.Now().Add(rejoinLimit); ; {
		if state, err = all.ClusterInfo(ctx, i); err != nil || state["cluster_state"] == "ok" || time.Now().After(end) {
			return state, err
		}
		if t, err := all.Topology(ctx); err != nil || t.Slots(i) > 0 || i == 0 { // the first node has slots, if any node has
			return state, nil
		}
		if err := await.Pause(ctx, rejoinPoll); err != nil {
			return state, err
		}
	}
}

// address holds the parts of a target's URL.
type address struct {
	url       endpoint.URL       // its hosts are the server or the Sentinels
	sentinels endpoint.Sentinels // zero without Sentinels
}

// IsURL reports whether text has the form of a URL for Attach.
func IsURL(text string) bool {
	_, known := endpoint.FormOf(text)
	return known
}

// IsTLS reports whether a target's URL requires TLS.
func IsTLS(text string) bool {
	form, known := endpoint.FormOf(text)
	return known && form.TLS
}

// CheckURL returns an error if a target's URL is invalid. The error never
// contains a part of the password.
func CheckURL(text string) error {
	_, err := parseURL(text)
	return err
}

// parseURL parses the URL of a target. The URL of a server has the form
// redis://[[user:]password@]host[:port][/database], or rediss for TLS, or
// unix:///path[?db=database].
//
// With Sentinels, the form is
// redis+sentinel://[[user:]password@]host[:port][,host…]/name[/database], as in Python's
// clients, or redis-sentinel://…#name, as in Lettuce. The user and password
// apply to the primary, and to Sentinels that ask for a login. Their own goes in the
// parameters sentinel_username and sentinel_password.
//
// Errors never repeat the URL, because it may contain a password.
func parseURL(text string) (address, error) {
	u, err := endpoint.Parse(text)
	if err != nil {
		return address{}, fmt.Errorf("target URL: %w", err)
	}
	a := address{url: u}
	if !u.Sentinel {
		return a, checkPlain(u)
	}
	if a.sentinels, err = u.Sentinels(); err != nil {
		return a, fmt.Errorf("target URL: %w", err)
	}
	return a, nil
}

// checkPlain returns an error if unexpected parts follow a server's address.
func checkPlain(u endpoint.URL) error {
	if len(u.Query) > 1 || len(u.Query) == 1 && !u.Query.Has("db") || u.Fragment != "" {
		return fmt.Errorf("target URL: takes no parameters after the address, except db")
	}
	return nil
}
