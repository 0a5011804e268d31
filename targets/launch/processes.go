package launch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"slotbench/targets"
)

// Processes holds the launched servers of a target by their addresses. An
// address always belongs to the same server, whatever role that server has in
// the cluster. The zero value is empty. Its methods may be called from several
// goroutines.
type Processes struct {
	mu      sync.Mutex
	servers []serverEntry
}

type serverEntry struct {
	addr    string
	process *Process
}

// Add adds a server.
func (all *Processes) Add(addr string, p *Process) {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.servers = append(all.servers, serverEntry{addr, p})
}

// Process returns the server at an address.
func (all *Processes) Process(addr string) (*Process, error) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, s := range all.servers {
		if s.addr == addr {
			return s.process, nil
		}
	}
	return nil, fmt.Errorf("node %s was not launched: %w", addr, targets.ErrUnsupported)
}

// Explain returns the state and the last output of the server that was added
// first.
func (all *Processes) Explain() string {
	all.mu.Lock()
	defer all.mu.Unlock()
	return all.servers[0].process.Explain()
}

// Signal pauses, resumes or kills a server. After targets.Kill, it also waits
// until the server has ended.
func (all *Processes) Signal(ctx context.Context, addr string, signal targets.Signal) error {
	p, err := all.Process(addr)
	if err != nil {
		return err
	}
	number, known := signals[signal]
	if !known {
		return fmt.Errorf("unknown signal %q", signal)
	}
	return p.Signal(ctx, number)
}

// Remove ends a server and removes it from the set.
func (all *Processes) Remove(addr string) error {
	p, err := all.Process(addr)
	if err != nil {
		return err
	}
	all.mu.Lock()
	all.servers = slices.DeleteFunc(all.servers, func(s serverEntry) bool { return s.addr == addr })
	all.mu.Unlock()
	return p.Close()
}

// Close ends all servers, in parallel.
func (all *Processes) Close() error {
	all.mu.Lock()
	defer all.mu.Unlock()
	errs := make([]error, len(all.servers))
	var closing sync.WaitGroup
	for i, s := range all.servers {
		closing.Go(func() { errs[i] = s.process.Close() })
	}
	closing.Wait()
	return errors.Join(errs...)
}
