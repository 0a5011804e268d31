package partupgrade

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"testing"

	"slotbench/internal/keys/partfile"
	"slotbench/internal/redis/rdb"
)

// The tests of cmd/analyze compare converted files with the keys from which they were made.

func TestHasForm(t *testing.T) {
	for _, c := range []struct {
		key, form string
		want      bool
	}{
		{"rate:17", "rate:*", true},
		{"rates:17", "rate:*", false},
		{"user:17:visits", "user:*:visits", true},
		{"user:17:cart", "user:*:visits", false},
		{"acme:rate:17", "\x02:rate:*", true},
		{"total", "total", true},
		{"totals", "total", false},
	} {
		if got := hasForm(c.key, c.form); got != c.want {
			t.Errorf("hasForm(%q, %q) = %v", c.key, c.form, got)
		}
	}
}

// Ten keys of 1,000 bytes are scanned, and four of them expire.
func TestEachServerGetsItsOwnEntries(t *testing.T) {
	for name, c := range map[string]struct {
		input string
		want  uint64
	}{
		"Redis 7.0": {`"scanned_server":{"product":"Redis","version":"7.0.15"},"servers":[{"base_bytes":1,"clients_bytes":1}]`, 10*18 + 4*42},
		"Valkey":    {`"scanned_server":{"product":"Valkey","version":"9.1.0"}`, 10*14 + 4*14},
		"Dragonfly": {`"scanned_server":{"product":"Redis","version":"7.4.0"},"other_product":"dragonfly"`, 10 * 14},
		"built-in":  {`"scanned_server":{"product":"Redis","version":"7.0.15"},"servers":[{"base_bytes":1}]`, 0},
		"a table":   {`"columns":["key","bytes"]`, 0},
	} {
		text := `{"read":[{` + c.input + `}],"keys":[3,7],"bytes":[300,700],"bytes_told":true,"measured_keys":10,` +
			`"ttls":[{"keys":6,"bytes":600},{"keys":4,"bytes":400}],"lines":10}`
		f := &partfile.File{Version: 1, Sums: json.RawMessage(text)}
		var got struct {
			Bytes      []uint64
			Lines      int
			TableBytes uint64 `json:"table_bytes"`
		}
		if err := ToCurrent(f); err != nil {
			t.Fatal(err)
		}
		if err := partfile.Decode(f.Sums, &got); err != nil {
			t.Fatal(err)
		}
		if got.TableBytes != c.want || got.Bytes[0]+got.Bytes[1] != 1000+c.want || got.Lines != 10 {
			t.Errorf("%s: got %s, want %d bytes more", name, f.Sums, c.want)
		}
	}
}

// A new scan corrects the streams of Dragonfly, so a baseline that kept their sizes would hide a growth.
func TestStreamsOfDragonflyAreCorrected(t *testing.T) {
	text := `{"read":[{"scanned_server":{"product":"Redis","version":"7.4.0"},"other_product":"dragonfly"}],` +
		`"keys":[20],"bytes":[15040],"bytes_told":true,"measured_keys":20,` +
		`"types":[{"type":"stream","keys":10,"bytes":7520},{"type":"set","keys":10,"bytes":7520}]}`
	f := &partfile.File{Version: 1, Sums: json.RawMessage(text)}
	if err := ToCurrent(f); err != nil {
		t.Fatal(err)
	}
	var got sums
	if err := partfile.Decode(f.Sums, &got); err != nil {
		t.Fatal(err)
	}
	const withEntries = 7520 + 10*14
	if got.Types[0].Bytes != withEntries-10*rdb.StreamExcessBytes || got.Types[1].Bytes != withEntries || got.Uncorrected {
		t.Errorf("want only the streams corrected: %s", f.Sums)
	}
}

func TestFewStreamsOfRedis62GetTheirRoom(t *testing.T) {
	for streams, uncorrected := range map[uint64]bool{10: false, 10_000: true} {
		text := fmt.Sprintf(`{"read":[{"scanned_server":{"product":"Redis","version":"6.2.6"}}],`+
			`"keys":[20000],"bytes":[20000000],"bytes_told":true,"measured_keys":20000,`+
			`"types":[{"type":"stream","keys":%d,"bytes":%d},{"type":"string","keys":10000,"bytes":13000000}]}`, streams, 700*streams)
		f := &partfile.File{Version: 1, Sums: json.RawMessage(text)}
		var got sums
		if err := errors.Join(ToCurrent(f), partfile.Decode(f.Sums, &got)); err != nil {
			t.Fatal(err)
		}
		hasRoom := got.Types[0].Bytes > streams*rdb.StreamNodeBytes && got.RoomBytes > 0
		if got.Uncorrected != uncorrected || hasRoom == uncorrected {
			t.Errorf("%d streams: want uncorrected %v, or else their room: %s", streams, uncorrected, f.Sums)
		}
	}
}

// A nightly baseline with many short streams must stay of use if they have no groups.
func TestUsedMemoryLimitsTheUnaskedStreams(t *testing.T) {
	const corrected = 20000 * rdb.StreamExcessBytes
	for unexplained, want := range map[int][2]uint64{-corrected: {1e6, 2e6}, -corrected - 40e6: {46e6, 48e6}} {
		text := fmt.Sprintf(`{"read":[{"scanned_server":{"product":"Redis","version":"7.0.15"},`+
			`"databases":[{"db":0,"keys":20000,"bytes":100000000}],`+
			`"servers":[{"compared":true,"keys_bytes":100000000,"tables_bytes":360000,"scripts_bytes":1,"unexplained_bytes":%d}]}],`+
			`"keys":[20000],"bytes":[100000000],"bytes_told":true,"measured_keys":20000,`+
			`"types":[{"type":"stream","keys":20000,"bytes":100000000}]}`, unexplained)
		f := &partfile.File{Version: 1, Sums: json.RawMessage(text)}
		var got sums
		if err := errors.Join(ToCurrent(f), partfile.Decode(f.Sums, &got)); err != nil {
			t.Fatal(err)
		}
		if got.UnaskedBytes < want[0] || got.UnaskedBytes > want[1] {
			t.Errorf("with %d unexplained bytes, %d are unasked, want %d to %d", unexplained, got.UnaskedBytes, want[0], want[1])
		}
	}
}

func TestScannedPendingEntriesAreUnasked(t *testing.T) {
	for pending, want := range map[string]string{"10": "10400", "50000": "30000000"} {
		text := `{"read":[{"scanned_server":{"product":"Redis","version":"7.0.15"}}],"keys":[1],"bytes":[30000000],"bytes_told":true,"measured_keys":1,` +
			`"types":[{"type":"stream","keys":1,"bytes":30000000}],"streams":[{"key":"jobs","bytes":30000000,"pending":` + pending + `}]}`
		f := &partfile.File{Version: 1, Sums: json.RawMessage(text)}
		if err := ToCurrent(f); err != nil {
			t.Fatal(err)
		}
		if !bytes.Contains(f.Sums, []byte(`"streams_unasked_bytes":`+want+",")) || !bytes.Contains(f.Sums, []byte(`"jobs"`)) ||
			!bytes.Contains(f.Sums, []byte(`"rough_bytes":30000000`)) {
			t.Errorf("with %s pending entries: %s", pending, f.Sums)
		}
	}
}

// FuzzToCurrent checks that no content ends in a panic, and that a file is converted only once.
func FuzzToCurrent(f *testing.F) {
	text, err := os.ReadFile("../../../cmd/analyze/testdata/0.15.0/scan8.part")
	if err != nil {
		f.Fatal(err)
	}
	old, err := partfile.Read(bytes.NewReader(text))
	if err != nil {
		f.Fatal(err)
	}
	f.Add([]byte(old.Sums), []byte(old.Templates), []byte(old.Top))
	f.Fuzz(func(t *testing.T, sums, templates, top []byte) {
		file := &partfile.File{Version: 1, Sums: sums, Templates: templates, Top: top}
		if ToCurrent(file) != nil {
			return
		}
		once := string(file.Sums)
		if err := ToCurrent(file); err != nil || string(file.Sums) != once {
			t.Errorf("converted again: %s, %v", file.Sums, err)
		}
	})
}

func TestStreamsThatAFileDoesNotDescribeAreInDoubt(t *testing.T) {
	for pending, want := range map[string]string{"0": "8000000", "1": "8001040"} {
		text := `{"read":[{"scanned_server":{"product":"Redis","version":"7.0.15"}}],"keys":[100],"bytes":[9000000],"bytes_told":true,"measured_keys":100,` +
			`"types":[{"type":"stream","keys":100,"bytes":9000000}],"streams":[{"key":"jobs","bytes":1000000,"pending":` + pending + `}]}`
		f := &partfile.File{Version: 1, Sums: json.RawMessage(text)}
		if err := ToCurrent(f); err != nil {
			t.Fatal(err)
		}
		if !bytes.Contains(f.Sums, []byte(`"streams_unasked_bytes":`+want+",")) {
			t.Errorf("with %s pending entries: %s", pending, f.Sums)
		}
	}
}

func TestFlagsOfOlderPartsThatPickSlots(t *testing.T) {
	for flags, want := range map[string]bool{
		"": false, "--match 'a --node*'": false, "--match --slot": false, "--type hash --slot 1-9": true, "--node 0 --db 1": true,
	} {
		if namesSlots(flags) != want {
			t.Errorf("%q: want %t", flags, want)
		}
	}
}
