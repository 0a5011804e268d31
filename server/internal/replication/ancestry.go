package replication

import (
	"bytes"

	"slotbench/internal/redis/slot"
	"slotbench/server/internal/ancestry"
)

// quiet is the last stretch of the journal that is known to change no key.
type quiet struct{ from, to int64 }

// extend adds the bytes of the journal between two offsets, which change no key.
func (q *quiet) extend(from, to int64) {
	if from != q.to {
		q.from = from
	}
	q.to = to
}

// signal adds a command that changes no key to the journal, and returns the offset
// after it. The caller must hold p.mu.
func (p *Primary) signal(command []byte) (end int64) {
	end = p.config.Journal.Append(command)
	p.quiet.extend(end-int64(len(command)), end)
	return end
}

// Record adds commands from this node's primary to the journal.
func (p *Primary) Record(commands []byte) {
	rest := commands
	for before := -1; len(rest) != before; {
		before = len(rest)
		for _, signal := range [][]byte{selectCommand, pingCommand, askCommand} {
			rest = bytes.TrimPrefix(rest, signal)
		}
	}
	if len(rest) > 0 {
		p.config.Journal.Append(commands)
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.signal(commands)
}

// Ancestry returns the position of the node's data. It is unknown if the journal
// does not record all changes.
func (p *Primary) Ancestry() ancestry.Position {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.ancestry()
}

// ancestry implements Ancestry. The caller must hold p.mu.
func (p *Primary) ancestry() ancestry.Position {
	if !p.kept {
		return ancestry.Position{}
	}
	end := p.config.Journal.End()
	at := ancestry.Position{ID: p.lineage.id, Offset: end, Changed: end, Earlier: p.lineage.earlier}
	if end == p.quiet.to {
		at.Changed = p.quiet.from
	}
	return at
}

// BeginHistory makes the journal record all changes under a new id, unless it
// records them already. Call it while nothing can change.
func (p *Primary) BeginHistory() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.beginHistory()
}

// beginHistory implements BeginHistory. The caller must hold p.mu.
func (p *Primary) beginHistory() {
	if p.kept {
		return
	}
	p.kept = true
	p.lineage = lineage{id: slot.NewID()}
	p.config.Journal.Keep(p.config.Settings().BacklogBytes)
	p.config.Record(true)
}

// restart empties the journal, which continues at a position. The caller must hold
// p.mu.
func (p *Primary) restart(at ancestry.Position) {
	p.kept = at.Known()
	p.lineage = lineage{id: at.ID, earlier: at.Earlier}
	p.quiet = quiet{at.Changed, at.Offset}
	p.config.Journal.Reset(at.Offset)
	if p.kept {
		p.config.Journal.Keep(p.config.Settings().BacklogBytes)
	} else {
		p.lineage.id = slot.NewID()
	}
}

// rename gives the history a new id from its present end on. The caller must hold
// p.mu.
func (p *Primary) rename(id string) {
	earlier := p.ancestry().Renamed(id).Earlier
	p.lineage = lineage{id: id, previousID: p.lineage.id, renamedAt: p.config.Journal.End(), earlier: earlier}
	if p.config.OnRename != nil {
		p.config.OnRename()
	}
}
