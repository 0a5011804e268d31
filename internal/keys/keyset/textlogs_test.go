package keyset

import "testing"

// TestTextLogs checks four totals for each log: remaining keys, operations,
// writes and bytes.
func TestTextLogs(t *testing.T) {
	for _, test := range []struct {
		name, text                string
		keys, ops, writes, memory uint64
	}{
		{"MONITOR in raw protocol form", "+OK\r\n+1700000000.1 [0 127.0.0.1:5] \"SET\" \"a\" \"1\"\r\n+1700000000.2 [0 127.0.0.1:5] \"GET\" \"b\"\r\n", 2, 2, 1, 0},
		{"commands run by a script do not count as operations", "1700000000.1 [0 1.1.1.1:5] \"eval\" \"…\" \"1\" \"a\"\n1700000000.1 [0 lua] \"incr\" \"a\"\n1700000000.1 [0 lua] \"set\" \"b\" \"1\"\n", 2, 1, 1, 0},
		{"a script's deletions", "1700000000.1 [0 1.1.1.1:5] \"eval\" \"…\" \"1\" \"a\"\n1700000000.1 [0 lua] \"del\" \"a\"\n", 0, 1, 1, 0},
		{"Twitter, with sizes in reads too", "0,k1,2,98,4,get,0\n1,k2,2,48,4,set,9\n2,k1,2,98,4,get,0\n", 2, 3, 1, 150},
		{"Meta, 2022", "key,op,size,op_count,key_size\n16687,SET,82,1,40\n16687,GET,82,3,40\n16688,GET,0,1,40\n", 2, 5, 1, 122},
		{"Meta, 2023, without a header", "17770,GET,9,1,79,0\n17771,SET,9,1,79,0\n", 2, 2, 1, 176},
		{"Meta, 2024", "op_time,key,key_size,op,op_count,size,cache_hits,ttl,usecase,sub_usecase\n604038471,8213f9ddc8c6,48,GET,2,87,1,0,36,30\n604038472,8213f9ddc8c6,48,GET,1,87,1,0,36,30\n", 1, 3, 0, 135},
	} {
		s := readString(t, test.text, Options{})
		if s.Keys != test.keys || s.Ops != test.ops || s.Writes != test.writes || s.Bytes != test.memory || s.BadLines > 0 {
			t.Errorf("%s: read as %s: %d keys, %d operations, %d writes, %d bytes, want %d, %d, %d, %d; bad lines %+v",
				test.name, s.Inputs[0].Format, s.Keys, s.Ops, s.Writes, s.Bytes, test.keys, test.ops, test.writes, test.memory, s.Bad)
		}
	}
}
