//go:build !linux

package host

import "github.com/shirou/gopsutil/v3/mem"

// portableMemory returns the machine's memory, or the zero Pool. macOS and Windows add
// swap space on demand, so all that is in use counts as reclaimable.
func portableMemory() Pool {
	m, err := mem.VirtualMemory()
	if err != nil {
		return Pool{}
	}
	return Pool{LimitBytes: int64(m.Total), FreeBytes: int64(m.Available), ReclaimableBytes: int64(m.Total - m.Available)}
}
