package workloads

import (
	"regexp"
	"slices"
	"time"

	"slotbench/internal/base/typed"
	"slotbench/internal/redis/keyspec"
)

// Clock tells the time for {now:ms} and {now:s}. Several streams may call it concurrently.
type Clock interface {
	Now() time.Time
}

// clockForm matches the parameter of a clock: its unit, and the sign and the length of an offset.
var clockForm = regexp.MustCompile(`^(ms|s)(?:([+-])(\d.*[a-z]))?$`)

// parseClock reads the parameter of a placeholder such as {now:ms-60s}. It returns false for any
// other text, since {now} and {now:eu} are valid hash tags.
func parseClock(text string) (step, bool) {
	match := clockForm.FindStringSubmatch(text)
	if match == nil {
		return step{}, false
	}
	unit, sign, length := match[1], match[2], match[3]
	clock := step{kind: argNow, span: 1}
	if unit == "s" {
		clock.span = uint64(time.Second.Milliseconds())
	}
	if sign == "" {
		return clock, true
	}
	offset, valid := typed.Duration(length)
	if sign == "-" {
		offset = -offset
	}
	clock.low = uint64(offset.Milliseconds())
	return clock, valid
}

// hasClockInKey reports whether the name of a key depends on the time. A run finds its keys by
// making their requests again, so it could not remove such keys.
func hasClockInKey(words []lineWord, args [][]byte) bool {
	known := keyspec.Find(args)
	if known == nil {
		at := guessKey(words)
		return at > 0 && hasStep(words[at], argNow)
	}
	keys, _ := known.Keys(nil, args) // another check reports an error
	return slices.ContainsFunc(keys, func(key keyspec.Key) bool { return hasStep(words[key.Arg], argNow) })
}

// ReadsClock reports whether the load or the preload has {now:ms} or {now:s}. A stream reads the
// clock when it makes a request, so whoever sends the requests must not make them ahead of time.
func (w *Workload) ReadsClock() bool {
	return slices.ContainsFunc(w.programs(), func(p *program) bool { return p.clock != nil })
}

// clockReading is the time that all clocks of one request or iteration share.
type clockReading struct {
	seq        uint64 // of the request, or of the iteration's first step
	unixMillis int64
}

// timeOf returns the number that a clock stands for in the current request.
func (s *stream) timeOf(clock *step) uint64 {
	if first := s.seq - s.step; s.now.seq != first {
		s.now = clockReading{seq: first, unixMillis: s.program.clock.Now().UnixMilli()}
	}
	return uint64(max(0, s.now.unixMillis+int64(clock.low))) / clock.span
}
