package datatypes

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"

	"slotbench/internal/redis/hyperloglog"
	"slotbench/server/internal/command/handler"
	"slotbench/server/internal/store"
)

// hyperLogLogCommands returns the HyperLogLog commands. A HyperLogLog is stored
// as a String in a special format. The code calls it a sketch.
func hyperLogLogCommands() []handler.Command {
	return []handler.Command{
		{Name: "pfadd", Arity: -2, Flags: write | denyOOM | fast, First: 1, KeySpec: "RW INSERT", Run: pfAdd},
		{Name: "pfcount", Arity: -2, Flags: readOnly | mayWrite, First: 1, Last: -1, KeySpec: "RW ACCESS", Run: pfCount},
		{Name: "pfmerge", Arity: -2, Flags: write | denyOOM, First: 1, Last: -1, KeySpec: "RW ACCESS INSERT|RO ACCESS",
			Run: pfMerge},
		{Name: "pfdebug", Arity: 3, Flags: write | denyOOM | admin, First: 2, KeySpec: "RW ACCESS", Run: pfDebug},
		{Name: "pfselftest", Arity: 1, Flags: admin | offLoop, Run: pfSelfTest, Categories: "hyperloglog"},
	}
}

// lookupSketch returns the value of a key, which must be a HyperLogLog. If the key
// does not exist, found is false. If the value is not a HyperLogLog, ok is
// false, and lookupSketch has replied with an error.
func lookupSketch(c *handler.Call, key []byte) (s []byte, found, ok bool) {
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
func copySketch(c *handler.Call, s []byte) []byte {
	own := slices.Grow(c.Pack[:0], len(s)+maxSketchGrowth)
	if s == nil {
		return hyperloglog.AppendNew(own)
	}
	return append(own, s...)
}

// storeSketch stores a HyperLogLog that copySketch has returned.
func storeSketch(c *handler.Call, key, s []byte) {
	copy(c.TableOf(key).Resize(key, len(s), store.Changed), s)
	c.RecyclePack(s)
}

func pfAdd(c *handler.Call) {
	key, longest := c.Args[1], c.Host.Limits().SparseSketchBytes
	s, found, ok := lookupSketch(c, key)
	if !ok {
		return
	}
	changed := !found
	own := !found // s is a copy, which must be stored at the end
	if !found {
		s = copySketch(c, nil)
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
				s, own = copySketch(c, s), true
			}
			changed = true
			s, err = hyperloglog.Put(s, spot, longest)
		}
		if err != nil {
			break
		}
	}
	if own {
		storeSketch(c, key, s)
	}
	if err != nil {
		c.Error(err.Error())
		return
	}
	c.OneOrZero(changed)
}

func pfCount(c *handler.Call) {
	if len(c.Args) > 2 {
		if all, _, ok := mergeSketches(c, c.Args[1:]); ok {
			c.Int(int64(all.Count()))
		}
		return
	}
	s, found, ok := lookupSketch(c, c.Args[1])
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
		cacheCount(c, c.Args[1], len(s), n)
	}
	c.Int(int64(n))
}

// cacheCount writes the count n into the value of a HyperLogLog, and records
// the change for replicas. During CLIENT PAUSE, it does nothing, since no data
// may change.
func cacheCount(c *handler.Call, key []byte, size int, n uint64) {
	if !c.Host.BeginWrite() {
		return
	}
	hyperloglog.Cache(c.TableOf(key).Resize(key, size, store.Changed), n)
	c.EffectAsIs()
}

// mergeSketches merges the HyperLogLogs of all keys. dense reports whether any of them
// has the dense encoding. If ok is false, mergeSketches has replied with an error.
func mergeSketches(c *handler.Call, keys [][]byte) (all *hyperloglog.Registers, dense, ok bool) {
	all = new(hyperloglog.Registers)
	for _, key := range keys {
		s, found, ok := lookupSketch(c, key)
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

func pfMerge(c *handler.Call) {
	key := c.Args[1]
	all, dense, ok := mergeSketches(c, c.Args[1:])
	if !ok {
		return
	}
	s, _, _ := lookupSketch(c, key)
	merged, err := hyperloglog.Absorb(copySketch(c, s), all, dense, c.Host.Limits().SparseSketchBytes)
	if err != nil {
		c.Error(err.Error())
		return
	}
	storeSketch(c, key, merged)
	c.OK()
}

// pfDebug handles PFDEBUG. It shows how a HyperLogLog is encoded, or converts
// it to the dense encoding.
func pfDebug(c *handler.Call) {
	key := c.Args[2]
	s, found, ok := lookupSketch(c, key)
	switch {
	case !ok:
		return
	case !found:
		c.Error("ERR The specified key does not exist")
		return
	}
	dense := hyperloglog.IsDense(s)
	switch how := c.Args[1]; {
	case handler.IsWord(how, "encoding") && dense:
		c.Simple("dense")
	case handler.IsWord(how, "encoding"):
		c.Simple("sparse")
	case handler.IsWord(how, "decode") && dense:
		c.Error("ERR HLL encoding is not sparse")
	case handler.IsWord(how, "decode"):
		c.BulkString(hyperloglog.Runs(s))
	case handler.IsWord(how, "todense"), handler.IsWord(how, "getreg"):
		if !dense {
			var err error
			if s, err = hyperloglog.Densify(s); err != nil {
				c.Error(err.Error())
				return
			}
			storeSketch(c, key, s)
		}
		if handler.IsWord(how, "todense") {
			c.OneOrZero(!dense)
			return
		}
		c.Array(hyperloglog.Len)
		for register := range hyperloglog.Len {
			c.Int(int64(hyperloglog.Rank(s, register)))
		}
	default:
		c.Errorf("ERR Unknown PFDEBUG subcommand '%s'", handler.Excerpt(how))
	}
}

const (
	selfTestElements  = 1_000_000
	selfTestDeviation = 6 // largest permitted error of the count, in standard deviations
)

// pfSelfTest adds the same random elements to a sparse and to a dense
// HyperLogLog. After 1, 10, 100 elements and so on, both must have the same
// count, and the count must be close to the number of elements.
func pfSelfTest(c *handler.Call) {
	sparse := hyperloglog.AppendNew(nil)
	dense, _ := hyperloglog.Densify(hyperloglog.AppendNew(nil))
	longest := c.Host.Limits().SparseSketchBytes
	seed := rand.Uint64()
	checkpoint := 1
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
