package machine

import (
	"testing"
	"time"
)

func TestParsePressure(t *testing.T) {
	for text, want := range map[string]int64{
		"some avg10=1.53 avg60=0.87 avg300=0.73 total=2157453\nfull avg10=0.00 avg60=0.00 avg300=0.00 total=7\n": 2157453,
		"full avg10=0.00 total=7\n": -1,
		"some avg10=1.53\n":         -1,
		"some total=12x\n":          -1,
		"":                          -1,
	} {
		if got := parsePressure(text); got != want {
			t.Errorf("%q: %d, want %d", text, got, want)
		}
	}
}

func TestParseCPUTicks(t *testing.T) {
	for line, want := range map[string]cpuTicks{
		"cpu  100 2 30 4000 5 6 7 8 99 1": {100 + 2 + 30 + 4000 + 5 + 6 + 7 + 8, 4005, 8, 6 + 7},
		"cpu 1 1 1 1 1 1 1 1":             {8, 2, 1, 2},
		"cpu 1 1 1 1 1 1 1":               {},
		"cpu0 1 1 1 1 1 1 1 1":            {},
		"cpu 1 1 x 1 1 1 1 1":             {},
		"":                                {},
	} {
		if got := parseCPUTicks(line); got != want {
			t.Errorf("%q: %v, want %v", line, got, want)
		}
	}
}

func FuzzParsers(f *testing.F) {
	f.Add("some avg10=1.53 total=2157453\n")
	f.Add("cpu  100 2 30 4000 5 6 7 8 99 1")
	f.Add("32768 60999")
	f.Fuzz(func(t *testing.T, text string) {
		if got := parsePressure(text); got < -1 {
			t.Errorf("parsePressure = %d, want at least -1", got)
		}
		if ticks := parseCPUTicks(text); ticks.steal < 0 || ticks.idle+ticks.steal > ticks.total {
			t.Errorf("parseCPUTicks returned inconsistent counts: %v", ticks)
		}
		if got := localPorts(text); got < 0 {
			t.Errorf("localPorts = %d, want at least 0", got)
		}
	})
}

func TestLocalPorts(t *testing.T) {
	for text, want := range map[string]int{"32768\t60999": 28232, "5 5": 1, "9 5": 0, "": 0, "a b": 0} {
		if got := localPorts(text); got != want {
			t.Errorf("%q: %d, want %d", text, got, want)
		}
	}
}

func TestUsageBetweenTwoReadings(t *testing.T) {
	at := time.Now()
	before := Usage{at: at, ticks: cpuTicks{1000, 100, 10, 0}, stalledMicro: 1_000_000, selfCPU: time.Second}
	after := Usage{at: at.Add(10 * time.Second), cpus: 1, ticks: cpuTicks{2000, 450, 60, 0}, stalledMicro: 3_500_000, selfCPU: 3 * time.Second}
	before.gcPauses.NumGC, after.gcPauses.NumGC = 4, 6
	after.gcPauses.Pause = []time.Duration{50 * time.Microsecond, 120 * time.Microsecond, time.Second}
	if others := after.OthersSince(before, time.Second); others != 0.3 { // 6 s of 10 s were busy: 2 s by this process, 1 s by the servers, 3 s by others
		t.Errorf("OthersSince = %g, want 0.3", others)
	}
	sampled := after
	sampled.ticks.total -= 400 // the kernel's ticks missed most of the busy time
	if others := sampled.OthersSince(before, time.Second); others != 0.3 {
		t.Errorf("with missed ticks: OthersSince = %g, want 0.3", others)
	}
	pressure, _ := after.PressureSince(before)
	if steal := after.StealSince(before); steal != 0.05 || pressure != 0.25 {
		t.Errorf("got steal %g and pressure %g, want 0.05 and 0.25", steal, pressure)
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
