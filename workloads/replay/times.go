package replay

import (
	"bytes"
	"math"
	"strconv"

	"slotbench/internal/redis/keyspec"
)

// Some arguments are readings of the recorded server's clock. They move to the time of the
// replay: otherwise EXPIREAT would delete its key, and XREAD would return the whole stream.

// expiryTime returns the argument that is a time of expiry, or 0, and its unit in nanoseconds.
func (l *line) expiryTime() (arg int, unit float64) {
	switch c := l.command; {
	case c.Is(keyspec.AtSeconds):
		arg, unit = 2, 1e9
	case c.Is(keyspec.AtMillis):
		arg, unit = 2, 1e6
	case c.Is(keyspec.AtOption):
		for i := 2; i < len(l.args) && !l.has(i, "FIELDS"); i++ {
			switch {
			case l.has(i, "EXAT"):
				arg, unit = i+1, 1e9
			case l.has(i, "PXAT"):
				arg, unit = i+1, 1e6
			case i > 3 && l.has(i, "ABSTTL"):
				arg, unit = 2, 1e6
			}
		}
	}
	if arg >= len(l.args) {
		return 0, 0
	}
	return arg, unit
}

// namesEntries reports whether a command's arguments may be the IDs of existing stream entries.
func (l *line) namesEntries() bool { return len(l.keys) > 0 && l.name[0] == 'X' && l.name != "XADD" }

// shiftTimes moves the times in p.words.
func (p *player) shiftTimes(l *line) {
	if p.StartNanos == 0 {
		return
	}
	if arg, unit := l.expiryTime(); arg > 0 {
		if at, err := strconv.ParseInt(string(l.args[arg]), 10, 60); err == nil && at > 0 {
			shift := math.Round(float64(p.replayed(l.nanos)-l.nanos) / unit)
			p.words[arg] = strconv.AppendInt(nil, max(1, at+int64(shift)), 10)
		}
	}
	if !l.namesEntries() || p.Survey == nil || !p.Survey.MakesIDs {
		return
	}
	shifted := 0
	for i := l.keys[len(l.keys)-1].Arg + 1; i < len(l.args); i++ {
		id := bytes.TrimPrefix(l.args[i], []byte("("))
		digits, _, isID := bytes.Cut(id, []byte("-"))
		if !isID {
			continue
		}
		millis, err := strconv.ParseInt(string(digits), 10, 64)
		if err == nil && millis >= p.first/1e6 && millis <= l.nanos/1e6 {
			now := strconv.AppendInt(nil, p.replayed(millis*1e6)/1e6, 10)
			p.words[i] = bytes.Replace(l.args[i], digits, now, 1)
			shifted = 1
		}
	}
	p.alter(GuessedID, shifted)
}

// replayed returns the Unix time at which the replay reaches a recorded time. Without a
// schedule that is unknown, and the recorded speed is assumed.
func (p *player) replayed(nanos int64) int64 {
	if p.trace.Closed() {
		return p.StartNanos + p.earlier + nanos - p.first
	}
	return p.StartNanos + p.trace.due(p.earlier, nanos-p.first)
}
