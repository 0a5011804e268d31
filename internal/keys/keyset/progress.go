package keyset

import (
	"os"

	"slotbench/internal/keys/dfs"
	"slotbench/internal/text/live"
)

// scanStatus returns how many keys of running servers were read.
func (o *Options) scanStatus() live.Status {
	done, total := o.scans.Keys()
	if total == 0 { // the servers send RDB files, or do not count their keys
		return live.Reading("reading", o.Progress, 0)()
	}
	return live.Items("reading", min(done, total), total, "key")
}

// TotalBytes returns the total size of the inputs, or 0 if any input's size is unknown.
func TotalBytes(inputs []string) int64 {
	total := int64(0)
	for _, name := range inputs {
		info, err := os.Stat(name)
		if name == "-" || err != nil || !info.Mode().IsRegular() {
			return 0
		}
		total += info.Size() + dfs.ShardBytes(name)
	}
	return total
}
