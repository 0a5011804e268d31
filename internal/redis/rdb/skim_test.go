package rdb

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"testing/iotest"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/serverinfo"
	"slotbench/internal/redis/slot"
)

// dumpFile is an RDB file that a test writes.
type dumpFile struct{ bytes.Buffer }

func newDumpFile(magic string) *dumpFile {
	d := &dumpFile{}
	d.WriteString(magic)
	return d
}

func (d *dumpFile) op(op byte) *dumpFile { d.WriteByte(op); return d }

func (d *dumpFile) lengths(n ...uint64) *dumpFile {
	for _, n := range n {
		d.Write(AppendLength(nil, n))
	}
	return d
}

func (d *dumpFile) texts(texts ...string) *dumpFile {
	for _, text := range texts {
		d.Write(AppendString(nil, []byte(text)))
	}
	return d
}

func (d *dumpFile) raw(n int) *dumpFile { d.Write(make([]byte, n)); return d }

func (d *dumpFile) millis(n int64) *dumpFile {
	d.Write(binary.LittleEndian.AppendUint64(nil, uint64(n)))
	return d
}

// end appends the end of the file with its checksum.
func (d *dumpFile) end() []byte {
	d.WriteByte(opEOF)
	sum := CRC64(0, d.Bytes())
	d.Write(binary.LittleEndian.AppendUint64(nil, sum))
	return d.Bytes()
}

// pack returns the header of a listpack with the given number of entries.
func pack(entries int) string {
	return string(binary.LittleEndian.AppendUint16(binary.LittleEndian.AppendUint32(nil, 20), uint16(entries))) + strings.Repeat("x", 14)
}

// redisFile returns a file with everything that Redis's newest format supports.
// valkeyFile does the same for the features that only Valkey has.
func redisFile() []byte {
	d := newDumpFile("REDIS0015")
	d.op(opAux).texts("redis-ver", "8.10.0").op(opAux).texts("ctime", "1700000000").op(opAux).texts("used-mem", "123456")
	d.op(opModuleAux).lengths(1<<63|5, moduleUnsigned, 2, moduleUnsigned, 1, moduleString).texts("aux").lengths(moduleEOF)
	d.op(opFunction).texts("#!lua name=x")
	d.op(opTemplate).lengths(3, 2).texts("a", "name").op(opTemplate).lengths(700, 3).texts("a", "b", "77")
	d.op(opSelectDB).lengths(0).op(opResizeDB).lengths(20, 1).op(opSlotInfo).lengths(5, 2, 1)
	d.op(byte(TypeString)).texts("int", "12345")
	d.op(opExpireMS).millis(1900000000000).op(opIdle).lengths(7).op(byte(TypeString)).texts("text", "hello")
	d.op(opFrequency).op(9).op(byte(TypeString)).texts("long", strings.Repeat("y", 300))
	d.op(byte(TypeSet)).texts("set").lengths(3).texts("a", "b", "77")
	d.op(byte(TypeHash)).texts("hash").lengths(2).texts("f", "v", "g", "w")
	d.op(byte(TypeSortedSet)).texts("zset").lengths(2).texts("a").raw(8).texts("b").raw(8)
	d.op(byte(TypeSortedSetText)).texts("zold").lengths(2).texts("a").op(textInfinity).texts("b").op(3).raw(3)
	d.op(byte(TypeList)).texts("list").lengths(2).texts("a", "b")
	d.op(byte(TypeListNodes)).texts("nodes").lengths(2, nodePacked).texts(pack(5)).lengths(nodePlain).texts(strings.Repeat("p", 90))
	d.op(byte(TypeHashListpack)).texts("lphash").texts(pack(6))
	d.op(byte(TypeSetIntset)).texts("ints").texts("\x02\x00\x00\x00\x03\x00\x00\x00abcdef")
	d.op(byte(typeHashExpiring)).texts("hfe").millis(1900000000000).lengths(2, 0).texts("f", "v").lengths(5).texts("g", "w")
	d.op(byte(typeHashListpackExpiring)).texts("hfelp").millis(1900000000000).texts(pack(9))
	d.op(byte(typeHashExpiring0)).texts("hfe0").lengths(1, 1900000000000).texts("f", "v")
	d.op(byte(typeModule2)).texts("module").lengths(1<<62, moduleSigned, 4, moduleFloat).raw(4).lengths(moduleDouble).raw(8).lengths(moduleEOF)
	d.op(opKeyMeta).lengths(1).raw(4).lengths(moduleUnsigned, 3, moduleEOF).op(byte(TypeString)).texts("meta", "v")
	d.op(byte(typeArray)).texts("array").lengths(4, 1, 9, 0, 1).raw(8).lengths(1, 2).raw(8).lengths(2, 0).texts("text").lengths(3, 3).texts("s")
	d.op(byte(typeHashTemplateListpack)).texts("tlp").lengths(namesPacked).texts(pack(2), pack(3))
	d.op(byte(typeHashTemplateListpack)).texts("tlp1").lengths(namesPlain, 2).texts("a", "name", pack(3))
	d.op(byte(typeHashTemplateListpackRef)).texts("tlpref").texts(pack(3))
	d.op(byte(typeHashTemplateArray)).texts("tarray").lengths(namesPlain, 2).texts("a", "name", "1", "Ann")
	d.op(byte(typeHashTemplateArrayRef)).texts("tarrayref").lengths(700).texts("1", "2", strings.Repeat("v", 100))
	d.op(opEnterpriseSlot).lengths(9000).op(opEnterpriseAge).lengths(1<<20).op(byte(TypeString)).texts("enterprise", "v")
	for layout, t := range []Type{typeStream, TypeStream2, typeStream3, typeStream4, typeStream5} {
		d.stream(t, layout+1)
	}
	return d.end()
}

// stream appends a stream in a layout. It has a group with two consumers.
func (d *dumpFile) stream(t Type, layout int) {
	d.op(byte(t)).texts(fmt.Sprintf("stream%d", layout)).lengths(1).texts("0123456789abcdef", pack(40)).lengths(8, 100, 1)
	if layout >= 2 {
		d.lengths(90, 1, 0, 0, 12)
	}
	d.lengths(1).texts("group").lengths(95, 0)
	if layout >= 2 {
		d.lengths(4)
	}
	d.lengths(2).raw(24).lengths(1).raw(24).lengths(3)
	d.lengths(2)
	for _, name := range []string{"alice", "bob"} {
		d.texts(name).raw(8)
		if layout >= 3 {
			d.raw(8)
		}
		d.lengths(1).raw(16)
	}
	if layout >= 5 {
		d.lengths(1).raw(16)
	}
	if layout >= 4 {
		d.lengths(60, 100, 1).texts("producer").lengths(2).texts("i").lengths(1, 2).texts("j").lengths(3, 4).lengths(2, 0)
	}
}

func valkeyFile() []byte {
	d := newDumpFile("VALKEY082")
	d.op(opAux).texts("valkey-ver", "10.0.0").op(opSelectDB).lengths(3)
	d.op(opSlotImport).texts("0123456789012345678901234567890123456789").lengths(2, 0, 5, 10, 20)
	d.op(byte(typeHashExpiring0)).texts("hfe").lengths(2).texts("f", "v").millis(-1).texts("g", "w").millis(1900000000000)
	d.op(byte(TypeSetListpack)).texts("set", pack(4))
	d.op(byte(valkeyPathHash)).texts("tree").lengths(2).texts("/a").lengths(1).texts("f", "v").texts("/a/b").lengths(2).texts("f", "v", "g", "w")
	d.op(opCommand).WriteString("*3\r\n$3\r\nSET\r\n$2\r\nk1\r\n$11\r\n\xff\xff and more\r\n")
	d.op(byte(valkeySetExpiring)).texts("sme").lengths(3).texts("a").millis(-1).texts("b").millis(1900000000000).texts("c").millis(-1)
	return d.end()
}

// skimAll returns one line describing each entry.
func skimAll(s *Skimmer) (lines []string, err error) {
	for {
		e, err := s.Next()
		if err != nil {
			if errors.Is(err, io.EOF) {
				err = nil
			}
			return lines, err
		}
		lines = append(lines, fmt.Sprintf("%d %s %s %s %d %d %d", e.DB, e.Key, e.Kind, e.Encoding, e.Elements, e.ExpireMillis, e.MemoryBytes))
	}
}

// withoutBytes removes the estimates of memory, which may change.
func withoutBytes(lines []string) (short []string) {
	for _, line := range lines {
		short = append(short, line[:strings.LastIndexByte(line, ' ')])
	}
	return short
}

func TestSkimEveryType(t *testing.T) {
	const expires = "1900000000000"
	for _, test := range []struct {
		file []byte
		want []string
		info Info
	}{
		{redisFile(), []string{
			"0 int string int 1 0", "0 text string embstr 1 " + expires, "0 long string raw 1 0", "0 set set hashtable 3 0",
			"0 hash hash hashtable 2 0", "0 zset zset skiplist 2 0", "0 zold zset skiplist 2 0", "0 list list quicklist 2 0",
			"0 nodes list quicklist 6 0", "0 lphash hash listpack 3 0", "0 ints set intset 3 0", "0 hfe hash hashtable 2 0",
			"0 hfelp hash listpackex 3 0", "0 hfe0 hash hashtable 1 0", "0 module module module 1 0", "0 meta string embstr 1 0",
			"0 array array array 4 0", "0 tlp hash template-listpack 2 0", "0 tlp1 hash template-listpack 2 0",
			"0 tlpref hash template-listpack 2 0", "0 tarray hash template-array 2 0", "0 tarrayref hash template-array 3 0",
			"0 enterprise string embstr 1 0", "0 stream1 stream stream 8 0", "0 stream2 stream stream 8 0", "0 stream3 stream stream 8 0",
			"0 stream4 stream stream 8 0", "0 stream5 stream stream 8 0",
		}, Info{Product: Redis, Version: 15, Server: "8.10.0", CreatedUnix: 1700000000, UsedMemory: 123456, Cluster: true, Functions: 1, ModuleAux: 1, ModuleValues: 1}},
		{valkeyFile(), []string{
			"3 hfe hash hashtable 2 0", "3 set set listpack 4 0", "3 tree pathhash pathhash 2 0", "3 sme set hashtable 3 0",
		}, Info{Product: Valkey, Version: 82, Server: "10.0.0", Cluster: true, Commands: 1, SlotImports: []SlotImport{
			{strings.Repeat("0123456789", 4), []slot.Range{{First: 0, Last: 5}, {First: 10, Last: 20}}}}}},
	} {
		memory := NewMemorySkimmer(test.file)
		lines, err := skimAll(memory)
		if got := withoutBytes(lines); err != nil || strings.Join(got, "\n") != strings.Join(test.want, "\n") {
			t.Fatalf("%v\n%s\nwant\n%s", err, strings.Join(got, "\n"), strings.Join(test.want, "\n"))
		}
		if !reflect.DeepEqual(memory.Info(), test.info) || memory.Offset() != int64(len(test.file)) {
			t.Errorf("got %+v after %d bytes, want %+v after %d", memory.Info(), memory.Offset(), test.info, len(test.file))
		}
		for _, in := range []io.Reader{bytes.NewReader(test.file), iotest.OneByteReader(bytes.NewReader(test.file))} {
			s := NewSkimmer(in, true)
			streamed, err := skimAll(s)
			if _, right := s.Checksum(); err != nil || !right || strings.Join(streamed, "\n") != strings.Join(lines, "\n") {
				t.Fatalf("skimming from a reader: error %v, checksum correct = %v; want the same entries as from memory, got:\n%s", err, right, strings.Join(streamed, "\n"))
			}
		}
	}
}

// TestSkimCutOff truncates a file at every position. The Skimmer must return
// the entries before that position, and then an error.
func TestSkimCutOff(t *testing.T) {
	file := redisFile()
	whole, _ := skimAll(NewMemorySkimmer(file))
	for length := range len(file) {
		lines, err := skimAll(NewMemorySkimmer(file[:length]))
		var where *FormatError
		if !errors.As(err, &where) || where.At > int64(length) || len(lines) > len(whole) {
			t.Fatalf("truncated at %d: got %d keys and error %v; want a *FormatError at or before that position", length, len(lines), err)
		}
		for i := range lines {
			if lines[i] != whole[i] {
				t.Fatalf("cut at %d: %s, want %s", length, lines[i], whole[i])
			}
		}
	}
}

func TestSkimErrors(t *testing.T) {
	head := func() *dumpFile { return newDumpFile("REDIS0011") }
	for _, test := range []struct {
		file []byte
		want string
	}{
		{[]byte("REDIS00x1yyy"), "no RDB file"},
		{head().op(99).texts("k").end(), `value of "k": value type 99`},
		{head().op(33).texts("k").end(), "value type 33, which Redis 11 does not have"},
		{newDumpFile("REDIS0017").op(33).texts("k").end(), "value type 33, which is not supported: Redis 8.12's compressed bitmaps"},
		{newDumpFile("REDIS0017").op(241).op(0).texts("k", "v").end(), "241, which is not supported"},
		{newDumpFile("REDIS0018").op(33).texts("k").end(), "value type 33, which is not known: the file is of Redis's version 18, and versions up to 17 are read"},
		{newDumpFile("VALKEY083").op(25).texts("k").end(), "value type 25, which is not known: the file is of Valkey's version 83"},
		{newDumpFile("VALKEY082").op(opEnterpriseSlot).lengths(5).end(), "opcode 121, which Valkey 82"},
		{newDumpFile("VALKEY082").op(opCommand).texts("k").end(), "a command with"},
		{head().op(byte(typeHashTemplateArrayRef)).texts("k").lengths(4).end(), "template 4, which the file does not have"},
		{head().op(byte(typeHashTemplateArray)).texts("k").lengths(2).end(), "unknown format 2"},
		{head().op(byte(typeHashTemplateListpackRef)).texts("k", pack(0)).end(), "without its template"},
		{head().op(202).texts("k").end(), "opcode 202"},
		{newDumpFile("VALKEY080").op(byte(typeHashListpackExpiring)).texts("k").end(), "which Valkey 80 does not have"},
		{head().op(opFunctionOld).end(), "opcode 246"},
		{head().op(byte(typeModule)).texts("k").lengths(1).end(), "only the module can read"},
		{head().op(byte(typeModule2)).texts("k").lengths(1, 9).end(), "module's value of kind 9"},
		{head().op(byte(TypeHashListpack)).texts("k", "abc").end(), "listpack that is damaged"},
		{head().op(byte(TypeHashListpack)).texts("k", "1").end(), "an integer where a packed value"},
		{head().op(byte(TypeListNodes)).texts("k").lengths(1, 7).end(), "node of kind 7"},
		{head().op(byte(TypeString)).texts("k").lengths(1 << 60).end(), "ends early"},
		{head().op(byte(TypeString)).lengths(1 << 60).end(), "a string longer than"},
		{head().op(byte(TypeString)).op(encodedLZF).lengths(3, 1<<40).end(), "impossible declared length"},
		{head().op(byte(TypeSet)).op(0xC5).end(), "invalid length encoding"},
		{head().op(byte(TypeSet)).texts("k").op(encodedInt8).op(1).end(), "encoded string where a length"},
		{head().op(byte(TypeSet)).texts("k").lengths(1 << 60).end(), "offset 9"},
		{head().op(opSelectDB).lengths(1 << 40).end(), "database"},
	} {
		_, err := skimAll(NewMemorySkimmer(test.file))
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%q: %v, want %q", test.file, err, test.want)
		}
	}
	file := redisFile()
	file[30] ^= 1
	s := NewSkimmer(bytes.NewReader(file), true)
	if _, err := skimAll(s); err != nil {
		t.Fatal(err)
	}
	if _, right := s.Checksum(); right {
		t.Error("Checksum reports a damaged file as correct")
	}
}

// TestSkimStops checks that Pulse can end reading, even within a value.
func TestSkimStops(t *testing.T) {
	d := newDumpFile("REDIS0011").op(byte(TypeSet)).texts("k").lengths(100 * pulseEvery)
	for range 100 * pulseEvery {
		d.texts("m")
	}
	s := NewMemorySkimmer(d.end())
	stop := errors.New("stop")
	s.Pulse = func(int64) error { return stop }
	if _, err := s.Next(); !errors.Is(err, stop) || s.Offset() > 3*pulseEvery {
		t.Fatalf("Next returned %v at offset %d; want Pulse's error near the start of the value", err, s.Offset())
	}
}

// TestRadixTree compares radixTree's node count with that of naiveRadixNodes.
func TestRadixTree(t *testing.T) {
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 0))
		seen := map[string]bool{}
		var tree radixTree
		at, spread := r.Uint64N(1<<40), 1+r.Uint64N(1<<r.IntN(30))
		for range r.IntN(400) {
			at += r.Uint64N(spread)
			id := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, at>>4), at&15)
			if !seen[string(id)] {
				seen[string(id)] = true
				tree.add(id)
			}
		}
		tree.end()
		if want := naiveRadixNodes(seen); tree.nodes != want || tree.ids != uint64(len(seen)) {
			t.Fatalf("seed %d: %d ids, %d nodes, want %d", seed, tree.ids, tree.nodes, want)
		}
	}
}

// naiveRadixNodes counts the nodes by enumerating every prefix of the ids.
func naiveRadixNodes(ids map[string]bool) uint64 {
	children := map[string]map[byte]bool{}
	for id := range ids {
		for i := range len(id) {
			if children[id[:i]] == nil {
				children[id[:i]] = map[byte]bool{}
			}
			children[id[:i]][id[i]] = true
		}
	}
	nodes := uint64(len(ids))
	for prefix, next := range children {
		if len(next) > 1 {
			nodes++ // the ids differ here
			continue
		}
		before := children[prefix[:max(len(prefix)-1, 0)]]
		if prefix == "" || len(before) > 1 {
			nodes++ // start of a run of bytes
		}
	}
	return nodes
}

func TestHeadOfCompressed(t *testing.T) {
	packed := "\x02abc\x60\x02\x04fghij\xe0\xff\x00"
	whole, err := appendLZF(nil, []byte(packed), 3+5+5+7+255+2)
	if err != nil {
		t.Fatal(err)
	}
	for length := range len(whole) {
		if head, err := appendLZF(nil, []byte(packed), length); err == nil || !bytes.Equal(head, whole[:length]) {
			t.Fatalf("%q, %v; want %q and an error", head, err, whole[:length])
		}
	}
	for cut := range len(packed) {
		if head, err := appendLZF(nil, []byte(packed[:cut]), len(whole)); err == nil || !bytes.HasPrefix(whole, head) {
			t.Fatalf("cut at %d: %q, %v; want a prefix and an error", cut, head, err)
		}
	}
}

func TestAllocated(t *testing.T) {
	for n, want := range map[uint64]uint64{1: 8, 9: 16, 17: 32, 33: 48, 128: 128, 129: 160, 257: 320, 1025: 1280, 20000: 20480, 70000: 81920} {
		if got := allocated(n); got != want {
			t.Errorf("allocated(%d) = %d, want %d", n, got, want)
		}
	}
}

func FuzzSkim(f *testing.F) {
	f.Add(dragonflyFile())
	f.Add(redisFile())
	f.Add(valkeyFile())
	f.Add([]byte("REDIS0009\xfe\x00\x00\x01a\xc3\x05\x10abcde"))
	f.Fuzz(func(t *testing.T, file []byte) {
		lines, err := skimAll(NewMemorySkimmer(file))
		streamed, failed := skimAll(NewSkimmer(iotest.HalfReader(bytes.NewReader(file)), true))
		if strings.Join(lines, "\n") != strings.Join(streamed, "\n") || (err == nil) != (failed == nil) {
			t.Fatalf("in memory %d keys, %v; as a stream %d keys, %v", len(lines), err, len(streamed), failed)
		}
	})
}

// TestSkimRealDump compares the description of every key in the dump of a real
// server with the server's replies: type, encoding, elements and memory.
func TestSkimRealDump(t *testing.T) {
	addr := peer.Start(t)
	conn := peer.Dial(t, addr)
	used := func() float64 {
		info := serverinfo.Parse(conn.Text("info", "memory"))
		all, _ := strconv.ParseFloat(info["used_memory"], 64)
		return all
	}
	fill(conn)
	type answer struct {
		kind, encoding string
	}
	server := map[string]answer{}
	var estimated uint64
	for _, key := range conn.Value("keys", "*").Elems {
		server[key.Text] = answer{conn.Text("type", key.Text), conn.Text("object", "encoding", key.Text)}
	}
	conn.Text("save")
	file, err := os.Open(filepath.Join(conn.Value("config", "get", "dir").Elems[1].Text, "dump.rdb"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	s := NewSkimmer(file, true)
	keys := 0
	for {
		e, err := s.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		want := server[string(e.Key)]
		if e.Kind.String() != want.kind || e.Encoding.String() != want.encoding {
			t.Errorf("%s: %s, %s; the server says %+v", e.Key, e.Kind, e.Encoding, want)
		}
		estimated += e.MemoryBytes
		keys++
	}
	if _, right := s.Checksum(); !right || keys != len(server) || keys < 100 {
		t.Errorf("checksum correct = %v, %d keys; want true and the server's %d keys (at least 100)", right, keys, len(server))
	}
	used() // the first INFO allocates its own statistics
	sum := used()
	conn.Text("flushall", "sync")
	sum -= used()
	if off := float64(estimated)/sum - 1; off < -0.1 || off > 0.1 {
		t.Errorf("%d bytes in all, the server used %.0f", estimated, sum)
	}
}

// fill writes keys of every type and encoding in Redis 7.0.
func fill(conn *peer.Conn) {
	r := rand.New(rand.NewPCG(7, 7))
	for i := range 8 {
		n := strconv.Itoa(i)
		conn.Text("set", "int:"+n, strconv.Itoa(r.IntN(1e9)))
		conn.Text("set", "big:"+n, "12345678901234567")
		conn.Text("set", "text:"+n, strings.Repeat("t", 1+r.IntN(44)), "ex", "1000")
		conn.Text("set", "raw:"+n, strings.Repeat("r", 45+r.IntN(3000)))
		for _, size := range []int{5, 700} {
			for _, kind := range []string{"rpush", "sadd", "zadd", "hset", "sadd"} {
				args := []string{kind, fmt.Sprintf("%s:%d:%d", kind, size, i)}
				for j := range size {
					member := fmt.Sprintf("member:%d:%d", j, r.IntN(1000))
					switch kind {
					case "zadd":
						args = append(args, strconv.Itoa(j), member)
					case "hset":
						args = append(args, member, "value "+n)
					default:
						args = append(args, member)
					}
				}
				conn.Value(args...)
			}
		}
		conn.Value("sadd", "ints:"+n, "1", "2", "300000")
		for j := range 300 {
			conn.Value("xadd", "stream:"+n, fmt.Sprintf("%d-0", 1700000000000+j*r.IntN(5)+j), "field", n)
		}
		conn.Value("xgroup", "create", "stream:"+n, "group", "0")
		conn.Value("xreadgroup", "group", "group", "alice", "count", "50", "streams", "stream:"+n, ">")
	}
}
