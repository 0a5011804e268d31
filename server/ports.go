package server

import (
	"cmp"
	"fmt"
	"log/slog"
	"net"
	"runtime"
	"slices"
	"strings"
)

// engineParameter is the name of the parameter that selects the engine.
const engineParameter = "io-engine"

// EngineAuto is the engine parameter's default. It selects the best engine for
// the system.
const EngineAuto = "auto"

// engineNames holds the values of the engine parameter, including those for
// other systems.
var engineNames = []string{EngineAuto, "epoll", "portable"}

// keepAliveProbes is the number of unanswered probes after which the system
// treats a connection as broken.
const keepAliveProbes = 3

// system describes an engine that exists on this operating system.
type system struct {
	name string
	// probe returns an error if the engine cannot be used on this machine.
	probe func() error
	open  func(Config) (ports, error)
}

// Engines returns the names of the engines that work on this machine.
// EngineAuto selects the first one.
func Engines() []string {
	var names []string
	for _, s := range systems {
		if s.probe() == nil {
			names = append(names, s.name)
		}
	}
	return names
}

// openPorts chooses the engine for a configuration and opens the listening
// sockets. It also returns the engine's name.
func openPorts(c Config, log *slog.Logger) (p ports, name string, err error) {
	for _, s := range systems {
		if c.Engine != s.name && c.Engine != EngineAuto {
			continue
		}
		if err := s.probe(); err != nil {
			if c.Engine == EngineAuto {
				log.Warn("an engine is not available", "engine", s.name, "error", err)
				continue
			}
			return nil, "", fmt.Errorf("--%s %s: the system refuses it: %w", engineParameter, s.name, err)
		}
		p, err := s.open(c)
		return p, s.name, err
	}
	return nil, "", fmt.Errorf("--%s %s: not available on this system (%s); use %s", engineParameter, c.Engine,
		runtime.GOOS, strings.Join(Engines(), ", "))
}

// bindAll calls bind for every address of a configuration. It returns the port,
// which is the same for all addresses.
func bindAll(c Config, bind func(ip net.IP, port int) (bound int, err error)) (port int, err error) {
	port = c.Port
	count := 0
	for _, address := range c.Bind {
		host, optional := strings.CutPrefix(address, "-")
		var bound int
		if ip := bindIP(host); ip != nil {
			bound, err = bind(ip, port)
		} else {
			err = fmt.Errorf("%q is not an IP address", host)
		}
		if err != nil && optional {
			continue
		}
		if err != nil {
			return 0, fmt.Errorf("listen on %s port %d: %w", host, port, err)
		}
		port = bound
		count++
	}
	if count == 0 {
		return 0, fmt.Errorf("listen: none of %q could be bound", c.Bind)
	}
	return port, nil
}

// bindIP returns the IP address for a host in the "bind" parameter, or nil if
// the host is not valid there.
func bindIP(host string) net.IP {
	special := map[string]string{"*": "0.0.0.0", "::*": "::", "localhost": "127.0.0.1"}
	return net.ParseIP(cmp.Or(special[host], host))
}

// listenElsewhere makes the server listen on the port and addresses of a new
// configuration. It returns a Fault if it fails; the server then still listens
// on the old ones.
func (s *Server) listenElsewhere(next *Config) error {
	old := s.config.Load()
	if next.Port == old.Port && slices.Equal(next.Bind, old.Bind) {
		return nil
	}
	if next.ClusterEnabled && next.Port != old.Port {
		return Fault{"port", "the other nodes of the cluster know this one by its port"}
	}
	if err := s.ports.move(*old, *next, s.loops[0]); err != nil {
		s.log.Warn("cannot listen elsewhere", "error", err)
		if next.Port != old.Port {
			return Fault{"port", "Unable to listen on this port. Check server logs."}
		}
		return Fault{"bind", "Failed to bind to specified addresses."}
	}
	next.Port = s.ports.port()
	return nil
}
