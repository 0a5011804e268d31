package machine

import (
	"testing"
	"time"

	"slotbench/internal/base/host"
)

const tick = 10 * time.Millisecond

func TestUsageBetweenTwoReadings(t *testing.T) {
	at := time.Now()
	before := Usage{at: at, times: host.CPUTimes{Total: 1000 * tick, Idle: 100 * tick, Steal: 10 * tick}, stalled: 100 * tick, selfCPU: time.Second}
	after := Usage{at: at.Add(10 * time.Second), cpus: 1, times: host.CPUTimes{Total: 2000 * tick, Idle: 450 * tick, Steal: 60 * tick}, stalled: 350 * tick, selfCPU: 3 * time.Second}
	before.gcPauses.NumGC, after.gcPauses.NumGC = 4, 6
	after.gcPauses.Pause = []time.Duration{50 * time.Microsecond, 120 * time.Microsecond, time.Second}
	if others := after.OthersSince(before, time.Second); others != 0.3 { // 6 s of 10 s were busy: 2 s by this process, 1 s by the servers, 3 s by others
		t.Errorf("OthersSince = %g, want 0.3", others)
	}
	sampled := after
	sampled.times.Total -= 400 * tick // the kernel's ticks missed most of the busy time
	if others := sampled.OthersSince(before, time.Second); others != 0.3 {
		t.Errorf("with missed ticks: OthersSince = %g, want 0.3", others)
	}
	want := 0.25
	if !countsWaits {
		want = 0.65 // the one CPU was idle for 3.5 s
	}
	pressure, _ := after.PressureSince(before)
	if steal := after.StealSince(before); steal != 0.05 || pressure != want {
		t.Errorf("got steal %g and pressure %g, want 0.05 and %g", steal, pressure, want)
	}
	if use := after.ProcessSince(before); use.CPU != 2*time.Second || use.GCCycles != 2 || use.GCPauseMax != 120*time.Microsecond {
		t.Errorf("got %+v, want 2 s of CPU, 2 GC cycles, and a longest pause of 120 µs", use)
	}
}

func TestThisMachine(t *testing.T) {
	env := Describe()
	if env.OS == "" || env.CPUs < 1 || env.MemoryBytes == 0 || env.Kernel == "" || env.Tool == "" {
		t.Errorf("Describe left a basic field empty: %+v", env)
	}
	if usage := ReadUsage(); usage.selfCPU <= 0 {
		t.Errorf("ReadUsage reported no CPU time for this process: %+v", usage)
	}
}
