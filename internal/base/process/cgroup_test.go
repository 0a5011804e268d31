package process

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

func TestDirs(t *testing.T) {
	const text = "5:cpu,cpuacct:/docker/1a\n4:memory:/\nnonsense\n0::/user.slice/run\n"
	for resource, want := range map[string][]string{
		"cpu":    {"/sys/fs/cgroup/cpu/docker/1a", "/sys/fs/cgroup/cpu/docker", "/sys/fs/cgroup/cpu", "/sys/fs/cgroup/user.slice/run", "/sys/fs/cgroup/user.slice", "/sys/fs/cgroup"},
		"memory": {"/sys/fs/cgroup/memory", "/sys/fs/cgroup/user.slice/run", "/sys/fs/cgroup/user.slice", "/sys/fs/cgroup"},
	} {
		if got := dirs(text, resource); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", resource, got, want)
		}
	}
}

// group writes the files of a control group and returns its directory.
func group(t *testing.T, files map[string]string) string {
	dir := t.TempDir()
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestQuota(t *testing.T) {
	unlimited := group(t, map[string]string{"cpu.max": "max 100000\n"})
	old := group(t, map[string]string{"cpu.cfs_quota_us": "150000\n", "cpu.cfs_period_us": "100000\n", "cpu.stat": "nr_periods 9\nnr_throttled 3\nthrottled_time 2500000000\n"})
	none := group(t, map[string]string{"cpu.cfs_quota_us": "-1\n", "cpu.cfs_period_us": "100000\n", "cpu.stat": "throttled_time 0\n"})
	half := group(t, map[string]string{"cpu.max": "50000 100000\n", "cpu.stat": "usage_usec 7\nthrottled_usec 3000000\n"})
	for _, c := range []struct {
		dirs      []string
		cpus      float64
		throttled time.Duration
	}{
		{nil, 0, 0},
		{[]string{unlimited, none, "/nowhere"}, 0, 0},
		{[]string{none, old}, 1.5, 2500 * time.Millisecond},
		{[]string{old, half, unlimited}, 0.5, 3 * time.Second}, // the smallest limit counts
	} {
		if got := quota(c.dirs); got != c.cpus {
			t.Errorf("quota %v, want %v", got, c.cpus)
		}
		if got := throttled(c.dirs); got != c.throttled {
			t.Errorf("throttled %v, want %v", got, c.throttled)
		}
	}
}
