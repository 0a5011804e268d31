package consistency

import (
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/results"
)

// script is a source of writes.
type script []string

func (s *script) Next(r *request.Request) bool {
	if len(*s) == 0 {
		return false
	}
	*r = *writeAt(0, (*s)[0])
	*s = (*s)[1:]
	return true
}

// move describes a run in which the slot of the key k has moved after the preload.
type move struct {
	preload, writes string // as for gathered
	final           string // the value, the length or the only counter of k
	reused          bool
	readAfter       time.Duration
	f               Findings
}

// readBack judges k as the read-back does. Its writes come from an agent.
func (m move) readBack(t *testing.T) (results.Integrity, *Findings) {
	t.Helper()
	l := ledgerOfAllSlots(1)
	l.CountsIncrements = true
	l.UnknownStart = m.reused
	l.Preloaded(time.Unix(1, 0), func() request.Source { return new(script(splitWrites(m.preload))) })
	state, err := recorded(splitWrites(m.writes), 0, 1).State()
	if err == nil {
		err = l.Add(0, state)
	}
	if err != nil {
		t.Fatal(err)
	}
	accounts, _ := accountsOf(l)
	a := accounts["k"]
	a.ReadAt(int64(m.readAfter))
	f := &m.f
	f.Moves.Slots = slotOfK
	var out results.Integrity
	final := []byte(m.final)
	present := m.final != ""
	judged := false
	if _, counted := f.CountersOf("k", a); counted || f.QueueOf(a) != rdb.None {
		judged = f.AddCounters("k", a, [][]byte{final}, present, &out)
	} else if f.LengthOf("k", a) != rdb.None {
		judged = f.AddLength("k", a, final, &out)
	}
	if !judged {
		f.Add("k", a, final, present, nil, &out)
	}
	return out, f
}

var slotOfK = map[slot.Slot]bool{slot.Of([]byte("k")): true}

func splitWrites(writes string) []string {
	return slices.DeleteFunc(strings.Split(writes, ", "), func(write string) bool { return write == "" })
}

func TestKeysThatAMigrationMayHaveLost(t *testing.T) {
	const (
		thrice = "INCR k, INCR k, INCR k"
		fields = "HSET k a x b x, HSET k b y c y"
		jobs   = "RPUSH k a b c"
	)
	evicts := Findings{Evicts: slotOfK}
	deletes := Findings{Queues: Queues{Lists: true, DeletedByOthers: true}}
	for name, test := range map[string]struct {
		move
		lost, unchecked, renewed int64
	}{
		"an untouched string":             {move: move{preload: "SET k a", final: "a"}},
		"a rewritten string":              {move: move{preload: "SET k a", writes: "SET k b", final: "b"}, renewed: 1},
		"perhaps rewritten":               {move: move{preload: "SET k a", writes: "unanswered SET k b", final: "b"}, renewed: 1},
		"a key younger than the move":     {move: move{writes: "SET k b", final: "b"}},
		"a key that the load deletes":     {move: move{preload: "SET k a", writes: "DEL k, SET k b", final: "b"}},
		"a TTL that outlasts the run":     {move: move{preload: "SET k a", writes: "SET k b EX 60", final: "b"}, renewed: 1},
		"a whole counter":                 {move: move{writes: thrice, final: "3"}},
		"a counter that began again":      {move: move{writes: thrice, final: "1"}, lost: 2},
		"unsure increments widen nothing": {move: move{writes: thrice + ", unanswered INCR k", final: "3"}},
		"a counter below its start":       {move: move{preload: "SET k 100", writes: thrice, final: "2"}, lost: 1, unchecked: 1},
		"its start is no increment":       {move: move{preload: "SET k 1", writes: thrice, final: "2"}, lost: 1, unchecked: 1},
		"an evicted counter":              {move: move{preload: "SET k 100", writes: thrice, final: "2", f: evicts}, renewed: 1},
		"a counter with an unknown start": {move: move{preload: "SET k 100", writes: thrice, final: "2", reused: true}, renewed: 1},
		"a whole hash":                    {move: move{preload: fields, writes: "HSET k a z", final: "3"}},
		"a short hash":                    {move: move{preload: fields, writes: "HSET k a z", final: "2"}, lost: 1},
		"a short set":                     {move: move{preload: "SADD k a b a", writes: "SADD k a", final: "1"}, lost: 1},
		"a set with a repeated member":    {move: move{preload: "SADD k a b a", writes: "SADD k a", final: "2"}},
		"a short sorted set":              {move: move{preload: "ZADD k 1 a 1 b", writes: "ZINCRBY k 1 a", final: "1"}, lost: 1},
		"a short list with a TTL":         {move: move{preload: jobs + ", EXPIRE k 60", writes: "LPUSH k d", final: "1"}, lost: 1},
		"an expired list":                 {move: move{preload: jobs + ", EXPIRE k 60", writes: "LPUSH k d", final: "1", readAfter: time.Minute}},
		"a hash that the load refills":    {move: move{preload: fields, writes: "HSET k a z b z, HSET k c z", final: "3"}, renewed: 1},
		"a hash that the load shrinks":    {move: move{preload: fields, writes: "HSET k a z, HDEL k b", final: "2"}},
		"an evicted hash":                 {move: move{preload: fields, writes: "HSET k a z", final: "1", f: evicts}, renewed: 1},
		"a hash with an unknown start":    {move: move{preload: fields, writes: "HSET k a z", final: "1", reused: true}, renewed: 1},
		"too many elements to count":      {move: move{preload: jobs, writes: "LPUSH k" + strings.Repeat(" x", 300), final: "300"}, renewed: 1},
		"a list that others pop": {
			move: move{preload: jobs, writes: "LPUSH k d", final: "1", f: Findings{Queues: Queues{TakenByOthers: 3}}}, unchecked: 1,
		},
		"a whole queue":                 {move: move{writes: jobs + ", " + jobs, final: "6", f: deletes}},
		"a queue that others may drain": {move: move{writes: jobs + ", " + jobs, final: "3", f: deletes}, unchecked: 1},
		"but not below its preload":     {move: move{preload: jobs, writes: jobs, final: "2", f: deletes}, lost: 1, unchecked: 1},
		"nor away":                      {move: move{writes: jobs, f: deletes}, lost: 1, unchecked: 1},
	} {
		out, f := test.readBack(t)
		if out.Lost+out.FurtherLost != test.lost || out.Unchecked != test.unchecked || out.UnsureIncrements > 0 || f.Renewed() != test.renewed {
			t.Errorf("%s: got %+v, and %d renewed keys", name, out, f.Renewed())
		}
	}
}

func TestWhatRulesOutAHiddenLoss(t *testing.T) {
	const second = int64(time.Second)
	rewritten := Account{Traits: Traits{Acked: true, Rewritten: true, Unstamped: true, Replaced: true}, Newest: 9 * second}
	untouched := rewritten
	untouched.Newest = second
	shortLived := rewritten
	shortLived.Expiry = expiryOf(5000, rewritten.Newest, rewritten.Newest)
	for name, test := range map[string]struct {
		keys     []Account
		hitShare float64
		risked   map[slot.Slot]bool
		renewed  int64
	}{
		"nothing":                         {keys: []Account{rewritten, rewritten}, renewed: 2},
		"one untouched key":               {keys: []Account{rewritten, untouched, rewritten}},
		"a read would have missed":        {keys: slices.Repeat([]Account{rewritten}, 5), hitShare: 0.5},
		"fewer may hit by chance":         {keys: slices.Repeat([]Account{rewritten}, 4), hitShare: 0.5, renewed: 4},
		"it would have expired by now":    {keys: []Account{shortLived}},
		"an outage has a rule of its own": {keys: []Account{rewritten}, risked: slotOfK},
	} {
		f := Findings{Risked: test.risked, Moves: Moves{Slots: slotOfK, BeganAt: 2 * second, HitShare: test.hitShare}}
		for _, a := range test.keys {
			a.ReadAt(10 * second)
			f.Add("k", &a, nil, true, nil, new(results.Integrity))
		}
		if got := f.Renewed(); got != test.renewed || strings.Contains(f.Note(0), "moved keys") != (got > 0) {
			t.Errorf("%s: got %d renewed keys and the note %q, want %d", name, got, f.Note(0), test.renewed)
		}
	}
}
