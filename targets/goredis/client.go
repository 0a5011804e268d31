package goredis

import (
	"cmp"
	"context"
	"errors"
	"net"
	"sync/atomic"

	"github.com/redis/go-redis/v9"

	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/nodeidentity"
	"slotbench/targets"
)

// defaultProtocol is the version of RESP that go-redis speaks by default.
const defaultProtocol = 3

// open creates the client, unless there is one. It opens no connection.
func (d *Driver) open() error {
	if d.client != nil {
		return nil
	}
	if !d.access.Cluster {
		options, err := aloneOptions(d.access, d.addrs[0], d.options)
		if err != nil {
			return err
		}
		alone := redis.NewClient(options)
		alone.AddHook(hook{node: 0})
		d.client = alone
		d.caches = options.ClientSideCacheConfig != nil
		return nil
	}
	options, err := clusterOptions(d.access, d.addrs, d.options)
	if err != nil {
		return err
	}
	cluster := redis.NewClusterClient(options)
	cluster.OnNewNode(func(node *redis.Client) {
		node.AddHook(hook{node: d.index(node.Options().Addr)})
	})
	d.client = cluster
	d.caches = options.ClientSideCacheConfig != nil
	return nil
}

// commonOptions returns the options that the target and the user's flags
// require. All others keep go-redis's defaults. fixed names the flag that has
// decided a field.
func commonOptions(access targets.Access, addrs []string, o Options) (common *redis.UniversalOptions, fixed map[string]string) {
	common = &redis.UniversalOptions{
		OTelRecorder: writeCounter{},
		Addrs:        addrs,
		Protocol:     o.Protocol,
		Username:     access.Username,
		Password:     access.Password,
		TLSConfig:    access.TLS.Clone(), // nil without TLS
	}
	if access.NewPassword != nil {
		common.CredentialsProvider = func() (string, string) { return access.Username, access.NewPassword() }
	}
	if connection := access.Connection(); connection.KeysOnly {
		common.Dialer = func(ctx context.Context, _, addr string) (net.Conn, error) {
			conn, err := connection.Dial(ctx, &net.Dialer{}, addr)
			if err != nil {
				return nil, err
			}
			return connection.ForLibrary(conn), nil
		}
	}
	fixed = map[string]string{}
	if o.Protocol != 0 {
		fixed["Protocol"] = "--resp"
	}
	if o.Timeout != 0 {
		// ReadTimeout limits only one attempt. The context limits all of them.
		common.ReadTimeout = o.Timeout
		common.ContextTimeoutEnabled = true
		fixed["ReadTimeout"] = "--timeout"
		fixed["ContextTimeoutEnabled"] = "--timeout"
	}
	return common, fixed
}

// aloneOptions returns the options of a client for a standalone server.
func aloneOptions(access targets.Access, addr string, o Options) (*redis.Options, error) {
	common, fixed := commonOptions(access, []string{access.Dial(addr)}, o)
	options := common.Simple()
	if err := setOptions(options, o.Library, fixed); err != nil {
		return nil, err
	}
	if options.ClientSideCacheConfig != nil && options.Protocol == 2 {
		return nil, &OptionError{"ClientSideCacheConfig", errors.New("go-redis caches only with RESP 3")}
	}
	options.OnConnect = onConnect(access, options.Username, options.Password, options.Protocol)
	if access.Primary != nil {
		options.Dialer = dialer(access, options, func(string) string { return access.Dial(access.Primary()) })
	}
	return options, nil
}

// clusterOptions returns the options of a client for a cluster.
func clusterOptions(access targets.Access, addrs []string, o Options) (*redis.ClusterOptions, error) {
	common, fixed := commonOptions(access, addrs, o)
	options := common.Cluster()
	if reads := access.Reads; reads != nil {
		options.ReadOnly = true
		options.RouteRandomly = reads.From == targets.ReadAny
		for _, field := range []string{"ReadOnly", "RouteRandomly", "RouteByLatency"} {
			fixed[field] = "--read-from"
		}
	}
	if err := setOptions(options, o.Library, fixed); err != nil {
		return nil, err
	}
	options.OnConnect = onConnect(access, options.Username, options.Password, options.Protocol)
	if access.Reach != nil || access.NamePerNode {
		// go-redis limits each attempt to its DialTimeout through the context.
		options.Dialer = dialer(access, &redis.Options{TLSConfig: options.TLSConfig}, access.Dial)
	}
	if access.Roster != nil {
		options.NewClient = func(node *redis.Options) *redis.Client {
			node.OnConnect = proving(node.OnConnect, access.Expect(node.Addr))
			return redis.NewClient(node)
		}
	}
	return options, nil
}

// proving adds a check of the node's id to what a new connection does first. go-redis
// connects while a request waits, so the checks end once one has passed.
func proving(first func(context.Context, *redis.Conn) error, expected nodeidentity.Expected) func(context.Context, *redis.Conn) error {
	var proven atomic.Bool
	return func(ctx context.Context, conn *redis.Conn) error {
		if first != nil {
			if err := first(ctx, conn); err != nil {
				return err
			}
		}
		if proven.Load() || !expected.HasID() {
			return nil
		}
		id, err := conn.Do(ctx, "CLUSTER", "MYID").Text()
		if _, refused := errors.AsType[redis.Error](err); refused {
			err = nil
		} else if err == nil {
			err = expected.CheckID(id)
		}
		proven.Store(err == nil)
		return err
	}
}

// onConnect returns what a new connection does first. The login and the protocol
// are those that hold after the user's options.
func onConnect(access targets.Access, username, password string, protocol int) func(context.Context, *redis.Conn) error {
	commands := endpoint.Connection{Username: username, Password: password, DB: access.DB}.AfterHello(cmp.Or(protocol, defaultProtocol))
	if commands == nil {
		return nil
	}
	return func(ctx context.Context, conn *redis.Conn) error {
		for _, command := range commands {
			if err := conn.Do(ctx, command...).Err(); err != nil {
				return err
			}
		}
		return nil
	}
}

// dialer returns go-redis's own dialer, which connects to place(addr) instead
// of addr, and asks for the TLS name of that place.
func dialer(access targets.Access, options *redis.Options, place func(addr string) string) func(context.Context, string, string) (net.Conn, error) {
	names := endpoint.Connection{TLS: options.TLSConfig, NamePerNode: access.NamePerNode}
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		addr = place(addr)
		return redis.NewDialer(&redis.Options{DialTimeout: options.DialTimeout, TLSConfig: names.TLSFor(addr)})(ctx, network, addr)
	}
}
