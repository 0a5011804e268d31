package assess

import "slotbench/internal/base/notice"

// The notices of runs and comparisons that a report leaves out if its table says the same.
var (
	CPUStolen           = notice.Define("cpu_stolen", notice.Warning)
	VerdictNoise        = notice.Define("verdict_noise", notice.Warning)
	SlowRequests        = notice.Define("slow_requests", notice.Warning, notice.Latency...)
	SystemFailed        = notice.Define("system_failed", notice.Error)
	LoadDiffers         = notice.Define("load_differs", notice.Warning)
	MemoryMethodDiffers = notice.Define("memory_method_differs", notice.Warning, "memory", "memory.key")
)
