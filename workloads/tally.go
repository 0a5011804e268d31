package workloads

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/resp"
)

// The size of a tally. It ends early at tallyBytes, so that huge values take only seconds.
const (
	tallyRequests = 100_000
	tallyBytes    = 8 << 30
	tallyGap      = time.Millisecond // between two requests, for the keys that expire meanwhile
)

// tally counts what a workload generates, for the comparison with its published numbers.
// Like a RequestSample, it reads the bytes of the requests. A number that the requests do not
// tell is NaN.
type tally struct {
	w             *Workload
	requests      int
	reads, misses int
	byOperation   []int
	uses          map[string]int // requests by key
	ttls          map[time.Duration]int
	sent          Sent

	// expiry holds the keys that a server would have, each with the time at which it
	// expires. It is nil if the misses are not counted.
	expiry map[string]time.Duration
}

// newTally generates requests from all streams in turn, and counts them.
func (w *Workload) newTally() *tally {
	t := &tally{w: w, byOperation: make([]int, len(w.ops)), uses: map[string]int{}, ttls: map[time.Duration]int{}}
	var r request.Request
	if w.spec.Published.Misses != nil && w.keys <= maxExpectedKeys && w.DataBytes() <= tallyBytes {
		t.expiry = map[string]time.Duration{}
		for preload := w.PreloadFor(float64(time.Second/tallyGap), 0, 1); preload.Next(&r); {
			t.execute(&r, 0)
		}
		clear(t.ttls)
	}
	streams := make([]request.Source, w.streams)
	for i := range streams {
		streams[i] = w.Stream(i)
	}
	sample := w.NewRequestSample(1, 1)
	for bytes := int64(0); t.requests < tallyRequests && bytes < tallyBytes; bytes += int64(len(r.Frame)) {
		streams[t.requests%len(streams)].Next(&r)
		t.requests++
		t.byOperation[r.Op]++
		t.uses[string(r.Key())]++
		t.execute(&r, time.Duration(t.requests)*tallyGap)
		sample.Record(0, &r)
	}
	t.sent = sample.Sent()
	return t
}

// execute counts the times to live in a request, and applies it to the keys. It knows only
// what a command does to its first key.
func (t *tally) execute(r *request.Request, now time.Duration) {
	for _, words := range resp.SplitCommands(r.Frame) {
		command := keyspec.Find(words)
		if command == nil || len(words) < 2 {
			continue
		}
		ttl := ttlIn(command.Name, words)
		if ttl > 0 {
			t.ttls[ttl]++
		}
		if t.expiry == nil {
			continue
		}
		key := string(words[1])
		exists := t.expiry[key] > now
		switch name := command.Name; {
		case !r.Write:
			t.reads++
			if !exists {
				t.misses++
			}
		case name == "DEL" || name == "UNLINK" || name == "GETDEL":
			delete(t.expiry, key)
		case exists && optionAt(words, "NX") > 0, !exists && (optionAt(words, "XX") > 0 || !command.Makes()):
		case ttl > 0:
			t.expiry[key] = now + ttl
		case !exists || name == "SET":
			t.expiry[key] = forever
		}
	}
}

// optionAt returns the index of an option that follows a command's key and value, or 0.
func optionAt(words [][]byte, option string) int {
	for i := 2; i < len(words); i++ {
		if len(words[i]) == len(option) && strings.EqualFold(string(words[i]), option) && (i > 2 || string(words[0]) != "SET") {
			return i
		}
	}
	return 0
}

// ttlIn returns the time to live that a command sets, or 0.
func ttlIn(name string, words [][]byte) time.Duration {
	at, unit := ttlAt(name, words)
	if at == 0 {
		return 0
	}
	number, _ := strconv.ParseInt(string(words[at]), 10, 64) // what is no number sets none
	return time.Duration(number) * unit
}

// ttlAt returns the position and the unit of the time to live that a command sets, or zeros.
func ttlAt(name string, words [][]byte) (at int, unit time.Duration) {
	at, unit = 2, time.Second
	switch {
	case name == "SETEX" || name == "EXPIRE":
	case name == "PSETEX" || name == "PEXPIRE":
		unit = time.Millisecond
	case name != "SET" && name != "GETEX":
		return 0, 0
	case optionAt(words, "EX") > 0:
		at = optionAt(words, "EX") + 1
	case optionAt(words, "PX") > 0:
		at, unit = optionAt(words, "PX")+1, time.Millisecond
	default:
		return 0, 0
	}
	if at >= len(words) {
		return 0, 0
	}
	return at, unit
}

// percent returns a part of a whole in percent, or NaN if the whole is 0.
func percent(part, whole int) float64 { return 100 * float64(part) / float64(whole) }

// operationPercent returns the share of the operations whose name is, or begins with, a word.
// An operation of several requests counts once.
func (t *tally) operationPercent(name string) float64 {
	named, all, op := 0, 0, 0
	for _, m := range t.w.spec.Operations {
		if strings.HasPrefix(m.name()+" ", name+" ") {
			named += t.byOperation[op]
		}
		all += t.byOperation[op]
		op += m.requests()
	}
	return percent(named, all)
}

func (t *tally) meanKeyBytes() float64 {
	sum := 0
	for key := range t.uses {
		sum += len(key)
	}
	return float64(sum) / float64(len(t.uses))
}

// meanValueBytes returns the mean size of the written values or, if the load only reads, of the
// preloaded ones. Counters are left out.
func (t *tally) meanValueBytes() float64 {
	sum, values := 0.0, 0.0
	for _, f := range t.sent.Families {
		if v := f.ValueBytes; v != nil {
			sum += v.Mean.Sent * float64(v.Samples)
			values += float64(v.Samples)
		}
	}
	if values > 0 {
		return sum / values
	}
	var r request.Request
	preload := t.w.Preload(0, 1)
	for sum < tallyBytes && values < tallyRequests && preload.Next(&r) {
		words := resp.SplitCommands(r.Frame)[0]
		if verb := string(words[0]); verb == "SET" {
			sum += float64(len(words[2]))
			values++
		} else if verb == "HSET" {
			sum += float64(len(words[3]))
			values++
		} else {
			break
		}
	}
	return sum / values
}

func (t *tally) ttlPercent(ttl time.Duration) float64 {
	all := 0
	for _, n := range t.ttls {
		all += n
	}
	return percent(t.ttls[ttl], max(all, 1))
}

// exponent returns the mean of the exponents that fit the ranks of each family's keys.
func (t *tally) exponent() float64 {
	sum, draws := 0.0, 0.0
	for _, f := range t.sent.Families {
		if e := f.Exponent; e != nil {
			sum += e.Sent * float64(e.Samples)
			draws += float64(e.Samples)
		}
	}
	return sum / draws
}

// hottestPercent returns the share of the requests that went to a part of the keys. It takes
// the most probable keys: the most requested ones would include those that were only lucky.
func (t *tally) hottestPercent(part string) float64 {
	type counted struct {
		probability float64
		uses        int
	}
	if t.w.keys > maxExpectedKeys {
		return math.NaN()
	}
	var keys []counted
	var name []byte
	for i := range t.w.families {
		f := &t.w.families[i]
		probabilities, share := f.probabilities(), t.w.firstKeyShare(f)
		if probabilities == nil {
			return math.NaN()
		}
		for n, probability := range probabilities {
			name, _ = f.appendKey(name[:0], int64(n))
			keys = append(keys, counted{probability * share, t.uses[string(name)]})
		}
	}
	slices.SortFunc(keys, func(a, b counted) int { return cmp.Compare(b.probability, a.probability) })
	hottest := lists.SumOf(keys[:hottestKeys(part, len(keys))], func(k counted) int { return k.uses })
	return percent(hottest, lists.SumOf(keys, func(k counted) int { return k.uses }))
}

// firstKeyShare returns the share of the requests whose first key is of a family, since a tally
// counts only that key.
func (w *Workload) firstKeyShare(f *family) (share float64) {
	for _, p := range w.load.eachRequest() {
		if slices.Index(p.namedFamilies(), f) == 0 {
			share += p.share
		}
	}
	return share
}

func (t *tally) usedOncePercent() float64 {
	once := 0
	for _, n := range t.uses {
		if n == 1 {
			once++
		}
	}
	return percent(once, len(t.uses))
}
