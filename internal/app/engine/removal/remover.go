package removal

import (
	"hash/maphash"
	"slices"
	"strings"
	"time"

	"slotbench/internal/load/request"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// remover is one client of a removal. It is the source of the client's
// requests.
type remover struct {
	removal *Removal
	rest    []regenerator
	keys    []string // keys to remove next
	now     func() time.Duration
	due     time.Duration // time when the next key may be removed
	each    time.Duration // time between two keys
	sent    uint64
	recent  []uint64 // hashes of recently removed keys; each hash maps to a fixed index, so a new one may overwrite an older one
	seed    maphash.Seed
	finder  keyFinder
	again   request.Request // the most recently regenerated request
}

// Next prepares the request for the next key. It leaves the frame empty if
// there is no request yet: either the rate limit would be exceeded, or the
// requests just regenerated wrote no keys.
func (m *remover) Next(r *request.Request) bool {
	r.Frame = r.Frame[:0]
	if m.removal.denied.Load() {
		return false
	}
	now := m.now()
	if now < m.due {
		return true
	}
	for range maxRepeatedAtOnce {
		if len(m.keys) == 0 && len(m.rest) == 0 {
			return false
		}
		if len(m.keys) == 0 {
			m.findKeys()
			if len(m.keys) == 0 {
				return true
			}
		}
		key := m.keys[len(m.keys)-1]
		m.keys = m.keys[:len(m.keys)-1]
		if m.removal.away(key) {
			m.removal.setAside(key, "node-away")
			continue
		}
		window := time.Duration(m.removal.inFlight/removalConnections) * m.each // a distant server's replies come together
		m.due = max(m.due, now-max(removalBurst, window)) + m.each
		m.sent++
		SetRequest(r, m.removal.command, key, m.sent)
		return true
	}
	return true
}

// findKeys regenerates the run's requests until it finds one that wrote keys.
// It skips keys that were removed recently.
func (m *remover) findKeys() {
	made := int64(0)
	defer func() { m.removal.made.Add(made) }()
	for range maxRepeatedAtOnce {
		if len(m.rest) == 0 {
			return
		}
		ok, writes := m.rest[0].next(&m.again)
		if !ok {
			m.rest = m.rest[1:]
			continue
		}
		if !writes {
			continue
		}
		made++
		m.keys = m.finder.appendWritten(m.keys, &m.again)
		m.keys = slices.DeleteFunc(m.keys, func(key string) bool {
			return !strings.HasPrefix(key, m.rest[0].prefix) || m.removedRecently(key)
		})
		if len(m.keys) > 0 {
			return
		}
	}
}

// removedRecently reports whether a key was removed recently. It also marks the
// key as removed.
func (m *remover) removedRecently(key string) bool {
	hash := maphash.String(m.seed, key) | 1
	place := &m.recent[(hash>>1)%removalRecent]
	removed := *place == hash
	*place = hash
	return removed
}

// SetRequest turns r into a request that removes a key with the given command.
func SetRequest(r *request.Request, command, key string, seq uint64) {
	r.Frame = resp.AppendArray(r.Frame[:0], 2)
	r.Frame = resp.AppendBulk(r.Frame, command)
	r.Frame = resp.AppendBulk(r.Frame, key)
	r.KeyAt, r.KeyLen = len(r.Frame)-len(key)-2, len(key)
	r.Op = 0
	r.Write = true
	r.Stream = 0
	r.Seq = seq
	r.Form = nil
	r.Slot = slot.Of(r.Key())
}
