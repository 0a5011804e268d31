package command

// An import is a write like any other, so it waits during a pause. A node that
// shuts down, lacks replicas or has become one ends its imports instead: the source
// would delete its keys, although the node that serves the slots next may lack them.

// The errors of CheckImports.
const (
	ErrImportShutdown = ImportError("The target node is shutting down")
	ErrImportDemoted  = ImportError("The target node has become a replica")
	ErrImportReplicas = ImportError("The target node has fewer good replicas than its min-replicas-to-write")
)

// errImportEnded means that an import has ended while it waited for a pause or for evictions.
const errImportEnded = ImportError("the import has ended while it waited")

// CheckImports returns an error if this node must end its imports of whole slots,
// and begin none.
func (d *Dispatcher) CheckImports() error {
	if d.heldBy(nil, byShutdown) {
		return ErrImportShutdown
	}
	if s := d.standing.Load(); s != nil && s.FewReplicas && !s.Replica {
		return ErrImportReplicas
	}
	return d.checkPrimary()
}

func (d *Dispatcher) checkPrimary() error {
	if s := d.standing.Load(); s != nil && s.Replica {
		return ErrImportDemoted
	}
	return nil
}

// Step waits until writes are not paused, and calls `do`, which may lock slots and
// wait for the control plane. CLIENT PAUSE waits until `do` has returned. If the
// import must end, Step returns an error and does not call `do`.
func (i *Importer) Step(do func()) error {
	d := i.applier.context.Dispatcher
	return d.unpaused(i.ended, d.asUnlockedWrite, d.CheckImports, do)
}

// together works like Step, but calls `do` as Applier.Together does. So a change of
// the node's role waits for `do` too.
func (i *Importer) together(do func()) error {
	d := i.applier.context.Dispatcher
	return d.unpaused(i.ended, i.applier.Together, d.CheckImports, do)
}

// Undo calls `do`, which deletes the keys of a failed import, and then informs the
// replicas. It waits while writes are paused, until nodeEnded is closed. A shutdown
// does not delay it.
func (i *Importer) Undo(nodeEnded <-chan struct{}, do func()) {
	d := i.applier.context.Dispatcher
	if d.unpaused(nodeEnded, d.asUnlockedWrite, func() error { return nil }, do) != nil {
		do()
	}
	_ = d.unpaused(nodeEnded, i.applier.Together, d.checkPrimary, i.noteEnd) // on a replica, the new primary does that
}

// asUnlockedWrite calls `do`, and makes CLIENT PAUSE wait until it has returned.
func (d *Dispatcher) asUnlockedWrite(do func()) {
	d.paused.unlocked.RLock()
	defer d.paused.unlocked.RUnlock()
	do()
}

// unpaused calls `do` as soon as neither CLIENT PAUSE nor a planned failover delays
// writes, unless `check` returns an error first. `locked` runs the checks and `do`
// under one lock, which is released while unpaused waits.
func (d *Dispatcher) unpaused(ended <-chan struct{}, locked func(func()), check func() error, do func()) error {
	for {
		var err error
		var over chan struct{}
		locked(func() {
			over = d.pauseEnd()
			err = check()
			if over == nil && err == nil {
				do()
			}
		})
		if over == nil || err != nil {
			return err
		}
		select {
		case <-over:
		case <-ended:
			return errImportEnded
		}
	}
}

// pauseEnd returns nil unless CLIENT PAUSE or a planned failover delays writes.
// Otherwise it returns a channel that is closed when a hold ends.
func (d *Dispatcher) pauseEnd() chan struct{} {
	if d.alert.Load()&alertPaused == 0 {
		return nil
	}
	over := make(chan struct{})
	if !d.heldBy(func() { close(over) }, byClients, byDraining, byHandover) {
		return nil
	}
	return over
}
