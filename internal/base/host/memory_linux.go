package host

// portableMemory knows nothing on Linux, where /proc/meminfo is the only source.
func portableMemory() Pool { return Pool{} }
