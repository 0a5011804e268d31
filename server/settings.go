package server

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
)

// settings gives CONFIG access to the configuration.
type settings struct{ *Server }

// Names returns every parameter's name, sorted.
func (s settings) Names() []string {
	return lists.Map(parameters, func(p parameter) string { return p.name })
}

// Get returns a parameter's value.
func (s settings) Get(name string) (string, bool) {
	p, ok := findParameter(name)
	if !ok {
		return "", false
	}
	return p.get(s.config.Load()), true
}

// Set changes all of the parameters. If one of them cannot be changed, Set
// changes none and returns an error.
func (s settings) Set(names, values []string) error {
	s.changing.Lock()
	defer s.changing.Unlock()
	next := s.config.Load().clone()
	for i, name := range names {
		p, ok := findParameter(name)
		if !ok {
			return refusal(fmt.Sprintf("Unknown option or number of arguments for CONFIG SET - '%s'", name))
		}
		if slices.ContainsFunc(names[:i], func(earlier string) bool { return strings.EqualFold(earlier, name) }) {
			return failedAt(name, "duplicate parameter")
		}
		// The engine cannot change. Its current value is accepted, because some
		// programs read all parameters and set them to the same values again.
		if p.name == engineParameter {
			if values[i] != next.Engine {
				return failedAt(name, "it cannot change while the server runs: set it on the command line")
			}
			continue
		}
		if !p.mutable {
			return failedAt(name, "can't set immutable config")
		}
		if err := p.set(&next, values[i]); err != nil {
			return failedAt(name, err.Error())
		}
		if faults := next.faults(); len(faults) > 0 {
			return failedAt(name, faults[0].Why)
		}
	}
	if err := s.prepareChange(&next); err != nil {
		if fault, ok := errors.AsType[Fault](err); ok {
			return failedAt(fault.Parameter, fault.Why)
		}
		return failedAt(names[0], err.Error())
	}
	s.config.Store(&next)
	s.apply(&next)
	s.wakeLoops()
	if s.reconfigured != nil {
		s.reconfigured()
	}
	return nil
}

// prepareChange passes a new configuration to the OnReconfigure callback, and
// moves the listening sockets. If either step fails, nothing changes.
func (s *Server) prepareChange(next *Config) error {
	if s.reconfigure == nil {
		return s.listenElsewhere(next)
	}
	if err := s.reconfigure(next); err != nil {
		return err
	}
	err := s.listenElsewhere(next)
	if err != nil {
		before := s.Config()
		_ = s.reconfigure(&before) // these values were valid before, so they are not refused
	}
	return err
}

// OnReconfigure sets a function that is called before CONFIG SET changes the
// configuration. If the function returns an error, nothing changes. An error of
// type Fault names the parameter. Call OnReconfigure before Run.
func (s *Server) OnReconfigure(apply func(next *Config) error) { s.reconfigure = apply }

// OnReconfigured sets a function that is called after CONFIG SET has changed
// the configuration, and before the client gets its reply. Call OnReconfigured
// before Run.
func (s *Server) OnReconfigured(then func()) { s.reconfigured = then }

// refusal is an error of CONFIG SET or CONFIG REWRITE, with Redis's wording.
type refusal string

// Error returns the text for the client.
func (r refusal) Error() string { return string(r) }

func failedAt(name, why string) error {
	return refusal(fmt.Sprintf("CONFIG SET failed (possibly related to argument '%s') - %s", name, why))
}

// apply gives the dispatcher the parameters that it uses.
func (s *Server) apply(c *Config) {
	s.dispatcher.SetSlowLog(int64(c.SlowMicros), c.SlowEntries)
	s.dispatcher.SetLatencyThreshold(c.LatencyMillis)
	s.dispatcher.SetLatencyTracking(c.LatencyTracking)
	s.dispatcher.SetEviction(c.Eviction)
	s.dispatcher.SetMaxMemory(c.MaxMemoryBytes)
}

// Config returns the current configuration.
func (s *Server) Config() Config { return s.config.Load().clone() }
