package replay

import (
	"bytes"
	"fmt"
	"slices"
)

// The treatments of a command that is not sent as it was recorded.
const (
	Split   = "split"    // sent in pieces
	Dropped = "dropped"  // not sent, although it is work for the application
	LeftOut = "left out" // not sent, and only about a connection or the server
)

// maxDepartures is the most rows in Counts.Departures. Unknown commands may have any name.
const maxDepartures = 256

// Departure counts the requests with one command that are treated alike, without their copies.
type Departure struct {
	Command   string
	Treatment string
	Reason    string
	Requests  int64
	Pieces    int64 // sent for these requests
}

// Remedy says how to send the requests as they were recorded.
func (d Departure) Remedy() string { return skip(d.Reason).remedy() }

// departure returns the row for requests like d, which it adds if necessary.
func (c *Counts) departure(d Departure) *Departure {
	alike := func(row Departure) bool {
		return row.Command == d.Command && row.Treatment == d.Treatment && row.Reason == d.Reason
	}
	if len(c.Departures) >= maxDepartures && !slices.ContainsFunc(c.Departures, alike) {
		d.Command = otherOps
	}
	at := slices.IndexFunc(c.Departures, alike)
	if at < 0 {
		at = len(c.Departures)
		c.Departures = append(c.Departures, Departure{Command: d.Command, Treatment: d.Treatment, Reason: d.Reason})
	}
	return &c.Departures[at]
}

// depart counts a request, once for all copies.
func (p *player) depart(d Departure) {
	if p.copy > 0 {
		return
	}
	p.trace.mu.Lock()
	defer p.trace.mu.Unlock()
	row := p.trace.counts.departure(d)
	row.Requests++
	row.Pieces += d.Pieces
}

// skip counts a line that is not sent.
func (p *player) skip(l *line, why skip) {
	if p.copy == 0 && (why == skipScripted || !l.called) { // playLine has counted the calls of a script
		p.trace.countSkipped(string(why))
	}
	if why == skipScripted {
		return
	}
	d := Departure{Command: l.name, Treatment: Dropped, Reason: string(why)}
	if why == skipAdmin || why == skipConnection || why == skipIdleScript || l.role == roleMulti || l.role == roleExec {
		d.Treatment = LeftOut
	}
	if d.Command == "" {
		d.Command = fmt.Sprintf("%.32s", bytes.ToUpper(l.args[0]))
	}
	p.depart(d)
}
