package keyset

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"slotbench/internal/keys/partfile"
	"slotbench/internal/keys/sketch"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
	"slotbench/internal/testkit"
)

// TestSquaresAreExact adds squares in different orders, with sums that a float64
// cannot hold exactly.
func TestSquaresAreExact(t *testing.T) {
	var up, down squares
	numbers := []uint64{1, 3, MaxAmount, 12345678901, MaxAmount - 1, 7}
	for i := range numbers {
		up.addSquare(numbers[i])
		down.addSquare(numbers[len(numbers)-1-i])
	}
	if up != down || up.high == 0 {
		t.Errorf("the two orders give %v and %v; want equal sums of more than 64 bits", up, down)
	}
	var alike squares
	if alike.addEqual(10*MaxAmount, 10); alike.float() != 10*float64(MaxAmount)*float64(MaxAmount) {
		t.Errorf("addEqual gives %v (%g), want 10 times the square of MaxAmount", alike, alike.float())
	}
}

// TestPartMadeWithoutTopology reads a part whose bytes were calculated for a
// server outside a cluster. It checks that there is a remark.
func TestPartMadeWithoutTopology(t *testing.T) {
	for server, differs := range map[string]bool{"7.0.15": true, "7.4.0": false} {
		s := readString(t, "a\nb\n", Options{})
		s.Inputs[0].Format, s.Inputs[0].Dump = RDB, rdb.Info{Version: 10, Server: server}
		part, err := s.NewPart(true)
		if err != nil {
			t.Fatal(err)
		}
		var file strings.Builder
		if err := partfile.Write(&file, part); err != nil {
			t.Fatal(err)
		}
		for cluster, want := range map[bool]bool{false: false, true: differs} {
			remarks := readString(t, file.String(), Options{ClusterMode: cluster}).Notices()
			if remarked := remarks.Has(OtherTopology); remarked != want {
				t.Errorf("server %v, cluster %v: wrong remarks: %v", server, cluster, remarks)
			}
		}
	}
}

// FuzzPart reads arbitrary sums from a part, and makes a new part of them.
func FuzzPart(f *testing.F) {
	for _, text := range []string{
		"key,bytes,ops,type,num_elements,ttl\n{a}1,5,100,hash,3,60\n{a}2,5,1,string,1,-1\n{b}1,500,2,set,9,\nplain,7,0,list,2,9999999\n",
		"1700000000.000001 [0 127.0.0.1:5] \"GET\" \"user:{1}\"\n1700000000.000001 [0 127.0.0.1:5] \"SET\" \"b\" \"c\"\n",
	} {
		var t testing.T
		for _, names := range []bool{true, false} {
			part, err := readString(&t, text, Options{}).NewPart(names)
			if err != nil {
				f.Fatal(err)
			}
			f.Add([]byte(part.Sums))
		}
	}
	f.Fuzz(func(t *testing.T, section []byte) {
		var p partSums
		if partfile.Decode(section, &p) != nil || p.check() != nil {
			return
		}
		s := &Summary{Tags: newTags(&Options{TagCounters: DefaultTagCounters, RankTags: Bytes})}
		if s.addSums(&p, nil) != nil {
			return
		}
		s.join(nil)
		s.Tags.Top(10)
		part, err := s.NewPart(true)
		if err != nil {
			t.Fatal(err)
		}
		var again partSums
		if err := partfile.Decode(part.Sums, &again); err != nil {
			t.Fatal(err)
		}
		if err := again.check(); err != nil {
			t.Fatal(err)
		}
	})
}

// maxPartBytes is the space that the sums of a billion keys may take in a part.
// A part may take 2 MB; the rest is for the templates.
const maxPartBytes = 1_100_000

// TestPartOfABillionKeysIsSmall makes the sums of a billion keys, with more hash
// tags than are counted separately.
func TestPartOfABillionKeysIsSmall(t *testing.T) {
	testkit.Long(t)
	random := rand.New(rand.NewPCG(8, 0))
	s := &Summary{Tags: newTags(&Options{TagCounters: DefaultTagCounters}), HasBytes: true, HasOps: true}
	around := func(mean, deviation float64) uint64 {
		return uint64(math.Max(0, math.Round(mean+deviation*random.NormFloat64())))
	}
	const keys = 1e9 / (1 << 16)
	for crc := range s.Bins.Keys {
		s.Bins.Keys[crc] = around(keys, math.Sqrt(keys))
		s.Bins.Bytes[crc] = around(400*keys, 800*math.Sqrt(keys))
		s.Bins.Ops[crc] = around(20*keys, 200*math.Sqrt(keys))
	}
	for i := range 2 << 16 {
		tag := fmt.Appendf(nil, "customer:%d", random.IntN(1e9))
		count := 1e6/float64(i+1) + 300
		id := sketch.NewID(slot.CRC16(tag), tag)
		s.Tags.named.Add(id, [sketch.Measures]uint64{around(count, math.Sqrt(count)), around(400*count, 800*math.Sqrt(count)), around(20*count, 200*math.Sqrt(count))})
		s.Tags.named.Name(id, string(tag))
	}
	f, err := s.NewPart(true)
	if err != nil {
		t.Fatal(err)
	}
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	_, _ = w.Write(f.Sums)
	w.Close()
	t.Logf("%d bytes, %d packed", len(f.Sums), packed.Len())
	if packed.Len() > maxPartBytes {
		t.Errorf("the sums take %d bytes, want at most %d", packed.Len(), maxPartBytes)
	}
}

// TestPartRankedByAnotherMeasure reads a part that had no room for all of its
// hash tags. There must be a remark if the report ranks them differently.
func TestPartRankedByAnotherMeasure(t *testing.T) {
	s := readString(t, "{a}1\n{b}1\n", Options{})
	s.Tags.most = 1 // as if a tag had been skipped
	part, err := s.NewPart(true)
	if err != nil {
		t.Fatal(err)
	}
	var file strings.Builder
	if err := partfile.Write(&file, part); err != nil {
		t.Fatal(err)
	}
	for rank, want := range map[Measure]bool{Keys: false, Bytes: true} {
		remarks := readString(t, file.String(), Options{RankTags: rank}).Notices()
		if got := remarks.Has(TagsRankedOtherwise); got != want {
			t.Errorf("ranked by %v: wrong remarks: %v", rank, remarks)
		}
	}
}
