package command

import (
	"bytes"
	"maps"
	"strings"

	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// A replica that replaces its primary must delete the keys of an unfinished import
// of whole slots, since they grow stale. It must keep the keys that MIGRATE has
// brought, since no other node has them. The keys look the same, so the primary
// adds notes to its replication stream:
//
//	PING "slot-import NAME 0-5 7-9"    the import is running
//	PING "slot-import NAME"            it has ended, or is about to take the slots
//
// Valkey uses CLUSTER SYNCSLOTS for this, which Redis would refuse. Every replica
// accepts PING, and append-only files omit it.
//
// A note holds for one connection, since a primary that restarts does not know its
// old imports. The primary repeats the note for replicas that have connected since.

const (
	importNotePrefix = "slot-import "
	importNoteMillis = 1000 // the least interval between two notes of a running import
)

// importNote returns the words of a note. Without ranges, the import has ended.
func importNote(name string, ranges []slot.Range) []string {
	return []string{"PING", strings.TrimSpace(importNotePrefix + name + " " + formatRanges(ranges, "%d-%d", " "))}
}

// noteRunning adds a note to the journal if one is due. Call it within i.together.
func (i *Importer) noteRunning() {
	d := i.applier.context.Dispatcher
	if now := d.NowMillis(); now-i.notedMillis >= importNoteMillis {
		i.notedMillis = now
		d.Journal.Append(resp.AppendCommand(nil, importNote(i.order.Name, i.order.Ranges)...))
	}
}

// noteEnd withdraws the notes of noteRunning. Call it as Applier.Together would,
// and only on a primary.
func (i *Importer) noteEnd() {
	if d := i.applier.context.Dispatcher; i.notedMillis != 0 && d.journalRead.Load() {
		d.Journal.Append(resp.AppendCommand(nil, importNote(i.order.Name, nil)...))
	}
	i.notedMillis = 0
}

// Keep tells the replicas to keep the imported keys from now on. Call it before
// this node takes the slots. It waits and fails as Step does.
func (i *Importer) Keep() error { return i.together(i.noteEnd) }

// followImportNote handles the argument of a primary's PING.
func (d *Dispatcher) followImportNote(text []byte) {
	rest, isNote := bytes.CutPrefix(text, []byte(importNotePrefix))
	if !isNote {
		return
	}
	name, list, _ := strings.Cut(string(rest), " ")
	if ranges, _ := slot.ParseRanges(list, d.Store.Count()); len(ranges) > 0 { // unreadable ranges keep their keys
		d.Arrive(false, Arrival{Name: name, Ranges: ranges, Failed: importNote(name, nil), noted: true})
	} else {
		d.arrived(name)
	}
}

// ForgetImportNotes forgets the notes of an earlier connection to a primary.
func (d *Dispatcher) ForgetImportNotes() {
	a := &d.arrivals
	a.mu.Lock()
	defer a.mu.Unlock()
	maps.DeleteFunc(a.byName, func(_ string, arrival Arrival) bool { return arrival.noted })
}
