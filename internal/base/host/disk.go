package host

import "syscall"

// FreeDiskBytes returns how much this user may still write into a folder.
func FreeDiskBytes(folder string) (free int64, known bool) {
	var fs syscall.Statfs_t
	if err := syscall.Statfs(folder, &fs); err != nil || fs.Blocks == 0 { // some file systems count nothing
		return 0, false
	}
	return int64(fs.Bavail) * int64(fs.Bsize), true
}
