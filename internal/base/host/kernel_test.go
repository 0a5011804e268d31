package host_test

import (
	"slices"
	"testing"
	"time"

	"slotbench/internal/base/host"
)

func TestKernelCounters(t *testing.T) {
	const tick = 10 * time.Millisecond
	s := system(t, files{
		"proc/stat":                "cpu 0 0 0 0 0 0 0 0\ncpu0 100 2 30 4000 5 6 7 8 99 1\ncpu2 1 1 1 1 1 1 1 1\nctxt 5\n",
		"proc/pressure/cpu":        "some avg10=1.53 avg60=0.87 avg300=0.73 total=2000\nfull avg10=0.00 avg60=0.00 avg300=0.00 total=7\n",
		"proc/7/task/7/children":   "10 ",
		"proc/7/task/8/children":   "11 ",
		"proc/7/task/8/schedstat":  "900 40 3\n",
		"proc/11/task/11/children": "12 ",

		"proc/sys/net/ipv4/ip_local_port_range": "32768\t60999\n",
	})
	byCPU, sum := s.CPUTimes()
	want := host.CPUTimes{Total: 4158 * tick, Idle: 4005 * tick, Steal: 8 * tick, Interrupts: 13 * tick}
	if byCPU[0] != want || sum.Since(byCPU[2]) != want {
		t.Errorf("got %v with the sum %v, want %v on CPU 0", byCPU, sum, want)
	}
	if s.CPUPressure() != 2*time.Millisecond || s.LocalPorts() != 28232 {
		t.Errorf("pressure %v, %d ports", s.CPUPressure(), s.LocalPorts())
	}
	if got := s.Thread(7, 8).Times(); got != (host.ThreadTimes{Ran: 900, Waited: 40}) {
		t.Errorf("a thread's times: %+v", got)
	}
	if all := slices.Sorted(slices.Values(s.Descendants(7))); !slices.Equal(all, []int{10, 11, 12}) || !slices.Equal(s.Forks(7), []int{10}) {
		t.Errorf("descendants %v, forks %v", all, s.Forks(7))
	}
}

// Other systems than Linux have no such files.
func TestWithoutProc(t *testing.T) {
	s := host.NewSystem(t.TempDir())
	_, known := s.ChildrenCPU(host.Self)
	if known || s.CPUPressure() != -1 || s.LocalPorts() != 0 || s.PIDs() != nil || s.Threads(1) != nil || s.Thread(1, 1).Times().Ran != 0 {
		t.Error("found what is not there")
	}
}
