package command

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"

	"slotbench/internal/redis/hyperloglog"
	"slotbench/server/store"
)

// hyperLogLogCommands returns the HyperLogLog commands. A HyperLogLog is stored
// as a String in a special format. The code calls it a sketch.
func hyperLogLogCommands() []Command {
	return []Command{
		{Name: "pfadd", Arity: -2, Flags: Write | DenyOOM | Fast, First: 1, KeySpec: "RW INSERT", Run: pfAdd},
		{Name: "pfcount", Arity: -2, Flags: ReadOnly | MayWrite, First: 1, Last: -1, KeySpec: "RW ACCESS", Run: pfCount},
		{Name: "pfmerge", Arity: -2, Flags: Write | DenyOOM, First: 1, Last: -1, KeySpec: "RW ACCESS INSERT|RO ACCESS", Run: pfMerge},
		{Name: "pfdebug", Arity: 3, Flags: Write | DenyOOM | Admin, First: 2, KeySpec: "RW ACCESS", Run: pfDebug},
		{Name: "pfselftest", Arity: 1, Flags: Admin | OffLoop, Run: pfSelfTest, Categories: "hyperloglog"},
	}
}

// sketch returns the value of a key, which must be a HyperLogLog. If the key
// does not exist, found is false. If the value is not a HyperLogLog, ok is
// false, and sketch has replied with an error.
func (c *Context) sketch(key []byte) (s []byte, found, ok bool) {
	s, found, ok = c.String(key)
	if ok && found && !hyperloglog.IsSketch(s) {
		c.Error("WRONGTYPE Key is not a valid HyperLogLog string value.")
		return nil, true, false
	}
	return s, found, ok
}

// maxSketchGrowth is the spare capacity of a copied HyperLogLog, enough for a
// few new elements.
const maxSketchGrowth = 64

// copySketch returns a copy of s that the caller may change. If s is nil, it
// returns a new, empty HyperLogLog.
func (c *Context) copySketch(s []byte) []byte {
	own := slices.Grow(c.pack[:0], len(s)+maxSketchGrowth)
	if s == nil {
		return hyperloglog.AppendNew(own)
	}
	return append(own, s...)
}

// storeSketch stores a HyperLogLog that copySketch has returned.
func (c *Context) storeSketch(key, s []byte) {
	copy(c.TableOf(key).Resize(key, len(s), store.Changed), s)
	c.recyclePack(s)
}

func pfAdd(c *Context) {
	key, longest := c.Args[1], c.Node.Limits().SparseSketchBytes
	s, found, ok := c.sketch(key)
	if !ok {
		return
	}
	changed := !found
	own := !found // s is a copy, which must be stored at the end
	if !found {
		s = c.copySketch(nil)
		hyperloglog.SetStale(s)
	}
	var err error
	for _, element := range c.Args[2:] {
		var spot hyperloglog.Spot
		var lacks bool
		if spot, lacks, err = hyperloglog.Lacks(s, hyperloglog.MarkOf(element)); !lacks && err == nil {
			continue
		}
		if err == nil {
			switch {
			case changed:
			case hyperloglog.IsDense(s):
				s = c.TableOf(key).Resize(key, len(s), store.Changed)
			default:
				s, own = c.copySketch(s), true
			}
			changed = true
			s, err = hyperloglog.Put(s, spot, longest)
		}
		if err != nil {
			break
		}
	}
	if own {
		c.storeSketch(key, s)
	}
	if err != nil {
		c.Error(err.Error())
		return
	}
	c.oneOrZero(changed)
}

func pfCount(c *Context) {
	if len(c.Args) > 2 {
		if all, _, ok := c.union(c.Args[1:]); ok {
			c.Int(int64(all.Count()))
		}
		return
	}
	s, found, ok := c.sketch(c.Args[1])
	switch {
	case !ok:
		return
	case !found:
		c.Int(0)
		return
	}
	n, cached := hyperloglog.Cached(s)
	if !cached {
		var err error
		if n, err = hyperloglog.Count(s); err != nil {
			c.Error(err.Error())
			return
		}
		c.cacheCount(c.Args[1], len(s), n)
	}
	c.Int(int64(n))
}

// cacheCount writes the count n into the value of a HyperLogLog, and records
// the change for replicas. During CLIENT PAUSE, it does nothing, since no data
// may change.
func (c *Context) cacheCount(key []byte, size int, n uint64) {
	if c.alert.Load()&alertPaused != 0 && !c.trusted {
		return
	}
	c.preserve(c.slots)
	hyperloglog.Cache(c.TableOf(key).Resize(key, size, store.Changed), n)
	c.effectAsIs()
}

// union merges the HyperLogLogs of all keys. dense reports whether any of them
// has the dense encoding. If ok is false, union has replied with an error.
func (c *Context) union(keys [][]byte) (all *hyperloglog.Registers, dense, ok bool) {
	all = new(hyperloglog.Registers)
	for _, key := range keys {
		s, found, ok := c.sketch(key)
		if !ok {
			return nil, false, false
		}
		if !found {
			continue
		}
		dense = dense || hyperloglog.IsDense(s)
		if err := all.Merge(s); err != nil {
			c.Error(err.Error())
			return nil, false, false
		}
	}
	return all, dense, true
}

func pfMerge(c *Context) {
	key := c.Args[1]
	all, dense, ok := c.union(c.Args[1:])
	if !ok {
		return
	}
	s, _, _ := c.sketch(key)
	merged, err := hyperloglog.Absorb(c.copySketch(s), all, dense, c.Node.Limits().SparseSketchBytes)
	if err != nil {
		c.Error(err.Error())
		return
	}
	c.storeSketch(key, merged)
	c.OK()
}

// pfDebug handles PFDEBUG. It shows how a HyperLogLog is encoded, or converts
// it to the dense encoding.
func pfDebug(c *Context) {
	key := c.Args[2]
	s, found, ok := c.sketch(key)
	switch {
	case !ok:
		return
	case !found:
		c.Error("ERR The specified key does not exist")
		return
	}
	dense := hyperloglog.IsDense(s)
	switch how := c.Args[1]; {
	case isWord(how, "encoding") && dense:
		c.Simple("dense")
	case isWord(how, "encoding"):
		c.Simple("sparse")
	case isWord(how, "decode") && dense:
		c.Error("ERR HLL encoding is not sparse")
	case isWord(how, "decode"):
		c.BulkString(hyperloglog.Runs(s))
	case isWord(how, "todense"), isWord(how, "getreg"):
		if !dense {
			var err error
			if s, err = hyperloglog.Densify(s); err != nil {
				c.Error(err.Error())
				return
			}
			c.storeSketch(key, s)
		}
		if isWord(how, "todense") {
			c.oneOrZero(!dense)
			return
		}
		c.Array(hyperloglog.Len)
		for register := range hyperloglog.Len {
			c.Int(int64(hyperloglog.Rank(s, register)))
		}
	default:
		c.Errorf("ERR Unknown PFDEBUG subcommand '%s'", excerpt(how))
	}
}

const (
	selfTestElements  = 1_000_000
	selfTestDeviation = 6 // largest permitted error of the count, in standard deviations
)

// pfSelfTest adds the same random elements to a sparse and to a dense
// HyperLogLog. After 1, 10, 100 elements and so on, both must have the same
// count, and the count must be close to the number of elements.
func pfSelfTest(c *Context) {
	sparse := hyperloglog.AppendNew(nil)
	dense, _ := hyperloglog.Densify(hyperloglog.AppendNew(nil))
	longest, seed, checkpoint := c.Node.Limits().SparseSketchBytes, rand.Uint64(), 1
	var element [8]byte
	for n := 1; n <= selfTestElements; n++ {
		binary.LittleEndian.PutUint64(element[:], uint64(n)^seed)
		for _, s := range []*[]byte{&sparse, &dense} {
			if spot, lacks, _ := hyperloglog.Lacks(*s, hyperloglog.MarkOf(element[:])); lacks {
				*s, _ = hyperloglog.Put(*s, spot, longest)
			}
		}
		if n != checkpoint {
			continue
		}
		checkpoint *= 10
		a, errA := hyperloglog.Count(sparse)
		b, errB := hyperloglog.Count(dense)
		off, tolerated := math.Abs(float64(b)-float64(n)), math.Ceil(selfTestDeviation*1.04/math.Sqrt(hyperloglog.Len)*float64(n))
		if errA != nil || errB != nil || a != b || off > tolerated {
			c.Errorf("ERR TESTFAILED %d elements: the sparse form has %d, the dense one %d", n, a, b)
			return
		}
	}
	c.OK()
}
