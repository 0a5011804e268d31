package replay

import (
	"bytes"
	"slices"

	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/rdb"
)

// A request must find its keys as it did in the recording. Otherwise reads miss, and RENAME
// fails. So each pass of a copy through the loop has keys of its own, in their starting state.
// A copy's first pass begins within the loop, and so first catches up on the writes before that point.

// pass returns the number of a copy's keys in a round. Those of pass 0 have the recorded names.
func (c *Copies) pass(number int32, round int64) int32 {
	if c.repeats {
		return number
	}
	return number + int32(round)*int32(c.Count)
}

// Repeats reports whether copies meet their own earlier writes, because there is no room for new keys.
func (c *Copies) Repeats() bool {
	return c.repeats && len(c.loop.written) > 0 && c.nanos > c.loop.nanos
}

// findKeys lists the keys that the passes need for themselves, and reports whether they fit.
func (c *Copies) findKeys(roomBytes float64) bool {
	l := c.loop
	c.keys = map[databaseKey][]int32{}
	c.missed = make([][]int32, c.Count)
	c.restored = 0
	add := func(n int64, pass int32) {
		p, _ := l.nth(n)
		for i := 0; pass > 0 && i < len(p.lines); i++ {
			roomBytes -= float64(c.addKeys(&p.lines[i], pass) * int64(l.options.Amplify))
		}
	}
	round, nanos := int64(len(l.times)), c.nanos
	if c.repeats {
		nanos = min(nanos, l.nanos)
	}
	for number := int32(0); int(number) < c.Count && roomBytes >= 0 && len(l.written) > 0; number++ {
		start := c.start(int(number))
		first, end := l.before(l.times, start), l.before(l.times, start+nanos)
		for n := first; n < min(end, round); n++ {
			add(n, number)
		}
		for n := first - 1; n >= 0 && !c.repeats; n-- { // backwards, since a write may depend on further keys
			if c.writesKeyOf(&l.pipelines[n], number) {
				c.missed[number] = append(c.missed[number], int32(n))
				add(n, number)
			}
		}
		for n := round; n < end && roomBytes >= 0; n++ {
			add(n, c.pass(number, n/round))
		}
	}
	return roomBytes >= 0
}

// writesKeyOf reports whether a pipeline changes a key that the latest pass uses.
func (c *Copies) writesKeyOf(p *pipeline, pass int32) bool {
	for i := range p.lines {
		l := &p.lines[i]
		for _, k := range l.keys {
			if !k.Effect.Has(keyspec.Writes) {
				continue
			}
			if users := c.keys[databaseKey{l.db, string(l.args[k.Arg])}]; len(users) > 0 && users[len(users)-1] == pass {
				return true
			}
		}
	}
	return false
}

// addKeys lists the keys of a line for the latest pass, and returns the memory of the new ones.
func (c *Copies) addKeys(l *line, pass int32) (bytes int64) {
	for _, k := range l.keys {
		written := c.loop.written[string(l.args[k.Arg])]
		if written == nil {
			continue
		}
		key := databaseKey{l.db, string(l.args[k.Arg])}
		if users := c.keys[key]; len(users) == 0 || users[len(users)-1] != pass {
			c.keys[key] = append(users, pass)
			bytes += written.bytes
			if written.restored {
				c.restored++
			}
		}
	}
	return bytes
}

// CatchUp returns a trace with the writes that Copies have missed before their starts, or nil
// if there are none. It follows their Restoration.
func (t *Trace) CatchUp() *Trace {
	if t.Prepared() == t.options.Restored() {
		return nil
	}
	missed := t.Restoration()
	missed.options.Clients = 1 // which keeps the order
	missed.mode = catchingUp
	return missed
}

// catchUp makes the requests of CatchUp.
func (p *player) catchUp() error {
	c, l := p.copies, p.copies.loop
	p.trace.cluster = l.cluster
	p.first = l.pipelines[0].nanos()
	var from pipeline
	for number, missed := range c.missed {
		p.looped = int32(number)
		p.pass = p.looped
		p.earlier = -c.start(number)
		ends := map[databaseKey]float64{}
		for _, n := range slices.Backward(missed) {
			from = l.pipelines[n]
			if err := p.deleteExpired(&from, ends); err != nil {
				return err
			}
			if err := p.playAmplified(&from); err != nil {
				return err
			}
		}
	}
	return nil
}

// deleteExpired deletes the keys of a pipeline that had expired by its time, since no time passes in a CatchUp.
// ends holds the expiry of each key so far, in milliseconds after the first line, or 0.
func (p *player) deleteExpired(from *pipeline, ends map[databaseKey]float64) error {
	for _, l := range from.lines {
		now, e := float64(l.nanos-p.first)/1e6, l.expiry()
		has := func(word string) bool {
			return slices.ContainsFunc(l.args, func(arg []byte) bool { return bytes.EqualFold(arg, []byte(word)) })
		}
		for _, k := range l.keys {
			key := databaseKey{l.db, string(l.args[k.Arg])}
			written := p.copies.loop.written[key.name]
			if written == nil {
				continue
			}
			if _, known := ends[key]; !known {
				ends[key] = float64(written.ttlMillis)
			}
			if ends[key] > 0 && ends[key] < now {
				ends[key] = 0
				remove := func(name []byte, _ int32) { p.write(p.database(l.db), wordDel, name) }
				if err := p.eachName(l.db, l.args[k.Arg], []int32{p.pass}, remove); err != nil {
					return err
				}
			}
			switch {
			case ends[key] > 0 && (has("NX") || has("KEEPTTL")):
			case e.arg > 0 && k.Kind != rdb.Hash: // not that of a field
				ends[key] = now + e.ttlMillis(&l)
			case k.Effect&(keyspec.Replaces|keyspec.Removes) != 0 || has("PERSIST"):
				ends[key] = 0
			}
		}
	}
	return nil
}
