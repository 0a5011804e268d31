package command

import (
	"fmt"
	"runtime"
	"time"

	"slotbench/internal/text/human"
)

// A sparing import must not cost this node any of its own keys. Nobody knows in
// advance how much memory its keys will take. So evictions wait while it runs,
// and the import fails when the memory nears maxmemory. Its keys are deleted
// before evictions resume.

const (
	// sparedShare is the part of maxmemory that a sparing import leaves free:
	// 1/sparedShare, and at least noiseBytes.
	sparedShare = 50
	// maxDeferredBytes is the excess from which keys are evicted even during a
	// sparing import, because clients go on writing.
	maxDeferredBytes = 64 << 20
	// importBufferBytes is more than the buffers of one import take.
	importBufferBytes = 16 << 20
)

// Spare defers evictions until resume is called.
func (d *Dispatcher) Spare() (resume func()) {
	l := &d.maxmemory
	l.sparing.Add(1)
	return func() {
		if l.bytes.Load() != 0 && d.excess() > -importBufferBytes {
			runtime.GC() // the last collection may have counted the import's buffers
			d.measureMemory(d.readMemory(), d.footprint())
		}
		l.sparing.Add(-1)
	}
}

// defersEviction reports whether an excess must wait for a sparing import.
func (l *memoryLimit) defersEviction(excess int64) bool {
	return l.sparing.Load() > 0 && excess < maxDeferredBytes
}

// CheckRoom returns an error that wraps ErrImportFull unless a sparing import
// may store that many more bytes.
func (d *Dispatcher) CheckRoom(bytes int64) error {
	limit := d.maxmemory.bytes.Load()
	if limit == 0 || d.excess()+bytes+max(noiseBytes, limit/sparedShare) <= 0 {
		return nil
	}
	return fmt.Errorf("%w: the keys do not fit within its maxmemory of %s", ErrImportFull, human.Bytes(limit))
}

// MakeRoom waits until evictions have caught up with an import that is not sparing.
// It returns ErrImportFull if this node has no more keys of its own to evict. Without
// it, a fast import would succeed, and its keys would be evicted afterwards.
func (i *Importer) MakeRoom() error {
	d := i.applier.context.Dispatcher
	behind := func() bool {
		excess := d.excess() // clients' writes keep causing a small one
		return excess > maxClaimBytes && !d.maxmemory.defersEviction(excess)
	}
	for behind() {
		d.enforceLimit(nil, d.NowMillis())
		if d.alert.Load()&alertFull != 0 {
			return ErrImportFull
		}
		if !behind() {
			break
		}
		select {
		case <-i.ended:
			return errImportEnded
		case <-time.After(backgroundPause):
		}
	}
	return nil
}
