package keycopy

import (
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"slotbench/internal/base/notice"
)

// Progress holds the counters of a copy. They may be read at any time.
type Progress struct {
	// Expected is the number of keys in the source, or the size of a file
	// in bytes. It is 0 if that is unknown. Seen counts the keys or bytes
	// read so far, and ends at Expected.
	Expected, Seen atomic.Int64

	// Verifying, if not nil, counts the second reading of the source, which is compared with the complete copy.
	Verifying atomic.Pointer[Progress]

	Keys, Bytes atomic.Int64 // number of written keys, and the size of their payloads; in a dry run, what would be written
	Replaced    atomic.Int64 // written keys that the target already had as its own
	Updated     atomic.Int64 // written keys that had the value of an earlier copy
	Unchanged   atomic.Int64 // keys that the target already had with the same value and expiry
	Deleted     atomic.Int64 // keys that were copied, and that the source no longer has
	Again       atomic.Int64 // keys that were read twice, because their slots were read again
	Rewritten   atomic.Int64 // keys that were written again, because a node of the target had failed
	Kept        atomic.Int64 // keys that the target already had, and whose value was not changed
	LeftOut     atomic.Int64 // keys that the filters exclude
	Expired     atomic.Int64 // keys that expired before they could be copied
	Unserved    atomic.Int64 // keys that a node of the source holds in slots that no node serves
	OtherDBs    atomic.Int64 // keys in other databases, which are not copied

	Following atomic.Bool  // everything is copied, and the copy now follows the changes of the source
	Followed  atomic.Int64 // changes that were copied after that; a key counts each time it was written or deleted
	LagNanos  atomic.Int64 // how far the target is behind the source
}

// add counts an item as written, or with a sign of -1 as not written after all.
func (p *Progress) add(i *item, sign int64) {
	p.Keys.Add(sign)
	p.Bytes.Add(sign * int64(len(i.payload)))
	switch i.over {
	case byOthers:
		p.Replaced.Add(sign)
	case byCopy:
		p.Updated.Add(sign)
	}
}

// addLosses adds what a further pass, which has its own counters, has removed from the target.
func (p *Progress) addLosses(pass *Progress) {
	p.Replaced.Add(pass.Replaced.Load())
	p.Deleted.Add(pass.Deleted.Load())
}

// restart resets the counters, so that the whole source can be read again.
func (p *Progress) restart() {
	for _, n := range []*atomic.Int64{&p.Expected, &p.Seen, &p.Unchanged, &p.Kept, &p.LeftOut, &p.Expired, &p.OtherDBs, &p.Unserved} {
		n.Store(0)
	}
}

// Refusal counts the keys of one type that the target cannot store.
type Refusal struct {
	Kind    string `json:"type"`
	Keys    int64  `json:"keys"`
	Example string `json:"example"` // name of one of the keys
	Reason  string `json:"reason"`  // error reply of the target
	// Outdated is how many of the keys keep the value of an earlier copy.
	Outdated int64 `json:"outdated,omitempty"`
}

// Summary reports the result of a copy.
type Summary struct {
	Keys      int64     `json:"keys"`
	Bytes     int64     `json:"bytes"`
	Replaced  int64     `json:"replaced"`
	Updated   int64     `json:"updated"`
	Unchanged int64     `json:"unchanged"`
	Deleted   int64     `json:"deleted"`
	Rewritten int64     `json:"rewritten,omitempty"`
	Kept      int64     `json:"kept"`
	LeftOut   int64     `json:"left_out"`
	Expired   int64     `json:"expired"`
	OtherDBs  int64     `json:"other_databases"`
	Unserved  int64     `json:"unserved,omitempty"` // keys that were seen in the slots of Unread
	Refused   []Refusal `json:"refused"`
	Followed  int64     `json:"followed,omitempty"` // number of keys that were written or deleted after everything had been copied
	// BytesPerSecond and KeysPerSecond cover the initial copy of all keys,
	// not later changes.
	BytesPerSecond int64         `json:"bytes_per_second"`
	KeysPerSecond  int64         `json:"keys_per_second"`
	Latency        *Latencies    `json:"latency,omitempty"`
	Verified       *Verified     `json:"verified,omitempty"`
	Switched       *Switched     `json:"switched,omitempty"`
	Took           time.Duration `json:"took_nanos"`
	// Unread holds the slots of the source that no node served. Their keys
	// may be missing on the target.
	Unread []Unread `json:"unread,omitempty"`
	// Lacks lists things other than keys of database 0 that clients may
	// need but the target lacks. Warnings holds the texts of the notices that
	// Options.Tell got during the copy.
	Lacks    []Lack      `json:"target_lacks,omitempty"`
	Warnings []string    `json:"-"`
	Notices  notice.List `json:"notices"`
	Log      string      `json:"log,omitempty"` // the path of the log
}

func (c *copying) summary() *Summary {
	n := c.count
	s := &Summary{
		Keys: n.Keys.Load(), Bytes: n.Bytes.Load(), Replaced: n.Replaced.Load(), Kept: n.Kept.Load(),
		Unchanged: n.Unchanged.Load(), Deleted: n.Deleted.Load(), Rewritten: n.Rewritten.Load(),
		LeftOut: n.LeftOut.Load(), Expired: n.Expired.Load(), OtherDBs: n.OtherDBs.Load(), Took: c.took, Refused: c.refusals(),
		Followed: n.Followed.Load(), Verified: c.verified, Switched: c.switched, Latency: c.latency,
		Unread: c.unreadSlots(), Lacks: c.lacks, Unserved: n.Unserved.Load(), Updated: n.Updated.Load(), Log: c.Log,
	}
	if seconds := c.took.Seconds(); seconds > 0 {
		s.BytesPerSecond, s.KeysPerSecond = int64(float64(s.Bytes)/seconds), int64(float64(s.Keys)/seconds)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	s.Warnings = c.warnings.Texts()
	s.Notices = notice.Merge(s.shortfalls(), c.warnings)
	return s
}

// refusals returns the keys that the target cannot store, by type.
func (c *copying) refusals() []Refusal {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := []Refusal{}
	for _, kind := range slices.Sorted(maps.Keys(c.refused)) {
		all = append(all, c.refused[kind])
	}
	return all
}

// refuse records a key that the target cannot store.
func (c *copying) refuse(i *item, reason string) {
	kind := kindOf(i).String()
	c.mu.Lock()
	defer c.mu.Unlock()
	r, known := c.refused[kind]
	if !known {
		r = Refusal{Kind: kind, Example: string(i.key), Reason: reason}
	}
	r.Keys++
	if i.over == byCopy {
		r.Outdated++
	}
	c.refused[kind] = r
}
