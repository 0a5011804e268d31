package main

import "testing"

func TestKeysWarnsOfSizesAboveUsedMemory(t *testing.T) {
	keys := numbered("page:%d", 40, 80_000)
	for used, warns := range map[string]bool{"1500000": true, "4500000": false} {
		dump := writeFile(t, "dump.rdb", rdbOf(keys, "used-mem", used))
		for _, args := range [][]string{{dump}, {dump, "--match=page:*"}} {
			want := "sizes_exceed_used_memory"
			if !warns {
				want = "!" + want
			}
			expect(t, append([]string{"keys", "--format=json"}, args...), want)
		}
	}
}
