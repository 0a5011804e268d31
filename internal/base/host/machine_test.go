package host

import "testing"

func TestAssume(t *testing.T) {
	if m, err := assume("hosttest/machines/192.json"); err != nil || m.CPUs() != 192 || m.Affinity() != nil {
		t.Errorf("got %d CPUs, affinity %v, error %v", m.CPUs(), m.Affinity(), err)
	}
	for _, file := range []string{"missing.json", "machine.go"} {
		if m, err := assume(file); err == nil || m.CPUs() != Actual().CPUs() {
			t.Errorf("%s: got %d CPUs, error %v", file, m.CPUs(), err)
		}
	}
}
