package ranges

import "sync"

// goroutines is like a sync.WaitGroup, but allows Go at the same time as Wait. The control
// plane and clients may still begin or cancel a migration while the node closes.
type goroutines struct {
	mu    sync.Mutex
	count int
	ended chan struct{} // closed when count returns to 0; nil before the first Go
}

// Go runs a function in a new goroutine.
func (g *goroutines) Go(run func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.count == 0 {
		g.ended = make(chan struct{})
	}
	g.count++
	go func() {
		defer g.done()
		run()
	}()
}

func (g *goroutines) done() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.count--
	if g.count == 0 {
		close(g.ended)
	}
}

// Wait waits for a moment at which none of the goroutines runs.
func (g *goroutines) Wait() {
	g.mu.Lock()
	ended := g.ended
	g.mu.Unlock()
	if ended != nil {
		<-ended
	}
}
