// The functions in this file deal with what Dragonfly does differently as the
// source or the target of a copy.

package keycopy

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math"
	"strings"
	"sync"
	"time"

	"slotbench/internal/keys/dfs"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
	"slotbench/targets/dflycluster"
)

// readOwners returns the nodes that serve the slots. In a Dragonfly cluster, a
// finished migration changes them before any configuration does.
func (r *route) readOwners(ctx context.Context) (*slot.Topology, error) {
	if !r.product.DflyCluster || !r.access.Cluster || len(r.all.List()) == 1 {
		return r.all.Topology(ctx)
	}
	t, sure, err := dflycluster.Over(r.all).Served(ctx)
	r.hasCopies.Store(sure)
	return t, err
}

// isCopy reports whether a node lists a key that another node serves. Both sides
// of Dragonfly's migrations do so until a configuration closes the migration.
func (r *route) isCopy(addr string, key []byte) bool {
	if !r.hasCopies.Load() || r.replicas[addr] {
		return false
	}
	t := r.now.Load()
	owner := t.Owner(slot.Of(key))
	return owner != slot.NoOwner && t.Nodes[owner].Addr() != addr
}

// shortenedTTLs holds the keys that expire earlier on the target than on the source.
type shortenedTTLs struct {
	mu   sync.Mutex
	keys map[string]bool
}

// note records the expiry time with which a key was last read; 0 means none. latest
// is the latest expiry time that the target keeps.
func (c *shortenedTTLs) note(key []byte, expireMillis int64, latest time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if expireMillis <= latest.UnixMilli() {
		delete(c.keys, string(key))
		return
	}
	if c.keys == nil {
		c.keys = map[string]bool{}
	}
	c.keys[string(key)] = true
}

// tally counts the keys. Its example is the first of them in the alphabet.
func (c *shortenedTTLs) tally() tally {
	c.mu.Lock()
	defer c.mu.Unlock()
	t := tally{keys: int64(len(c.keys))}
	for key := range c.keys {
		if t.example == "" || key < t.example {
			t.example = key
		}
	}
	return t
}

// needsDump reports whether only DUMP can read a set or hash, given some of its
// elements with width strings each. That is so if one of them expires on
// Dragonfly, whose FIELDTTL gives no exact time, or if the server will not say.
func (g *gathering) needsDump(texts [][]byte, width int) (needs bool, err error) {
	if g.kind == rdb.SortedSet || g.l.noFieldTTL || len(texts) == 0 {
		return false, nil
	}
	if !g.l.hasFieldTTL { // send one request, which most servers refuse
		reply, ok, err := g.request([]byte("FIELDTTL"), g.name, texts[0])
		g.l.hasFieldTTL = ok
		g.l.noFieldTTL = err == nil && !ok && product.MeansNoCommand(string(reply.Text))
		if !ok {
			return !g.l.noFieldTTL, err
		}
	}
	for n := 0; n < len(texts); n += width {
		g.l.queue([]byte("FIELDTTL"), g.name, texts[n])
	}
	if err := g.l.send(); err != nil {
		return false, err
	}
	for n := 0; n < len(texts); n += width {
		reply, err := g.l.next()
		if err != nil {
			return false, err
		}
		needs = needs || reply.Kind != resp.Int || reply.Text[0] != '-'
	}
	return needs, nil
}

// setDragonflyType writes a value of a type that only Dragonfly can restore. Other
// servers get a hash by commands, if their fields can expire.
func (w *writer) setDragonflyType(i *item, act action) (refusal string, err error) {
	refusal, err = w.whole(i, act)
	if err != nil || !containsAny(refusal, replyFormat, replyVersion) {
		return refusal, err
	}
	switch kindOf(i) {
	case rdb.Set:
		return replyFormat + ": only Dragonfly restores its sets whose members expire", nil
	case rdb.Hash:
		if refusal, err = w.inPieces(i, act); product.MeansNoCommand(refusal) || strings.HasPrefix(refusal, "NOPERM") {
			return replyFormat + ": fields of the hash expire, and the target refuses HPEXPIREAT", err
		}
		return refusal, err
	}
	return replyFormat + ": only Dragonfly restores its JSON values and filters", nil
}

// cannotRestore reports whether a value is a list that was read in pieces, and the target is Dragonfly.
// That lacks the encoding of such a list, and its RESTORE would delete the old value before it fails.
func (w *writer) cannotRestore(i *item) bool {
	if rdb.Type(i.payload[0]) != rdb.TypeList {
		return false
	}
	reply, _ := w.redirecting.ask(i.key, []byte("INFO"), []byte("server")) // the write that follows meets any error again
	return bytes.Contains(reply.Text, []byte("dragonfly_version:"))
}

// lacksFunctions reports whether an error is Dragonfly's reply to FUNCTION LIST
// WITHCODE. Dragonfly has no functions, but a FUNCTION command that only flushes.
func lacksFunctions(err error) bool {
	return strings.Contains(err.Error(), "wrong number of arguments for 'function' command")
}

// checkDragonflyFile reads a whole file or snapshot if Dragonfly wrote it, because its
// files have no checksum. It returns what the file says about itself, and an error
// unless all its keys can be read. For any other file, it returns nil.
func checkDragonflyFile(ctx context.Context, in io.ReaderAt, path string, elsewhere *int64) (*rdb.DragonflyInfo, error) {
	header, _ := rdb.ReadHeader(io.NewSectionReader(in, 0, math.MaxInt64)) // either check finds the error again
	if header.Dragonfly.Version == "" && !dfs.FileName.MatchString(path) {
		return nil, nil
	}
	s := rdb.NewSkimmer(io.NewSectionReader(in, 0, math.MaxInt64), false)
	s.Pulse = func(int64) error { return context.Cause(ctx) }
	end, err := dfs.Attach(s, path, nil)
	if err != nil {
		return nil, err
	}
	defer end()
	if err := skimKeys(s, elsewhere); err != nil {
		return nil, fmt.Errorf("%w. Nothing of it was copied", err)
	}
	return &header.Dragonfly, nil
}
