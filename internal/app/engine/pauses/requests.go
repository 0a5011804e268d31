package pauses

import (
	"fmt"
	"math/rand/v2"
	"time"

	"slotbench/internal/app/engine/removal"
	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/targets"
)

// probeTarget is a key that a pause probe writes and reads, and the slot of
// this key.
type probeTarget struct {
	slot slot.Slot
	key  string
	to   int // the node to which the slot moves
}

// probeTargets chooses the slots to probe, at most limit of them, and a key
// with the given prefix in each. The slots are evenly spaced in moves, starting
// with the first. The posts follow them.
func probeTargets(moves []targets.Move, limit int, prefix string, posts ...slot.Slot) []probeTarget {
	n := min(limit, len(moves))
	picked := make([]probeTarget, n)
	wanted := make(map[slot.Slot]int, n)
	for i := range picked {
		move := moves[i*len(moves)/n]
		picked[i].slot, picked[i].to = move.Slot, move.To
		wanted[move.Slot] = i
	}
	for _, s := range posts {
		if _, has := wanted[s]; !has {
			wanted[s] = len(picked)
			picked = append(picked, probeTarget{slot: s, to: slot.NoOwner})
		}
	}
	for number := 0; len(wanted) > 0; number++ {
		key := fmt.Sprintf("%s{pause:%d}", prefix, number)
		s := slot.Of([]byte(key))
		if i, ok := wanted[s]; ok {
			picked[i].key = key
			delete(wanted, s)
		}
	}
	return picked
}

// The numbers of the probe's two operations.
const (
	probeSet request.Op = iota
	probeGet
)

// probeSource is a source of requests that write and read one key in turn.
type probeSource struct {
	target probeTarget
	stream int32
	set    []byte
	get    []byte
	seq    uint64
}

// probeLoad returns one stream for each probed slot. Each stream sends one
// request per interval, and the streams send at different times. The written
// values depend on seed.
func probeLoad(probed []probeTarget, interval time.Duration, seed uint64) []request.Stream {
	streams := make([]request.Stream, len(probed))
	for i, target := range probed {
		random := rand.New(rand.NewPCG(seed, uint64(i)))
		value := make([]byte, probeValueBytes)
		for at := range value {
			value[at] = byte(random.Uint32())
		}
		streams[i] = request.Stream{
			Source: &probeSource{
				target: target,
				stream: int32(i),
				set:    resp.AppendCommand(nil, "SET", target.key, string(value)),
				get:    resp.AppendCommand(nil, "GET", target.key),
			},
			Schedule: &evenSchedule{next: int64(i) * int64(interval) / int64(len(probed)), step: int64(interval)},
		}
	}
	return streams
}

// Next prepares the next request of the probe.
func (s *probeSource) Next(r *request.Request) bool {
	s.seq++
	frame := s.get
	r.Op, r.Write = probeGet, false
	if s.seq%2 == 1 {
		frame = s.set
		r.Op, r.Write = probeSet, true
	}
	r.Frame = append(r.Frame[:0], frame...)
	r.KeyLen = len(s.target.key)
	r.KeyAt = len(s.get) - r.KeyLen - len("\r\n") // the key ends the GET, and has the same offset in the SET
	r.Slot = s.target.slot
	r.Stream = s.stream
	r.Seq = s.seq
	return true
}

// evenSchedule is a schedule with evenly spaced requests.
type evenSchedule struct{ next, step int64 }

// Next returns the time when the next request is due.
func (s *evenSchedule) Next() int64 {
	due := s.next
	s.next += s.step
	return due
}

// probeRemover is a source of requests that delete the keys of a probe.
type probeRemover struct {
	probed []probeTarget
	sent   int
}

// Next prepares the request for the next key.
func (s *probeRemover) Next(r *request.Request) bool {
	if s.sent == len(s.probed) {
		return false
	}
	s.sent++
	removal.SetRequest(r, removal.Delete, s.probed[s.sent-1].key, uint64(s.sent))
	return true
}
