package product

import "testing"

func TestThreads(t *testing.T) {
	for _, c := range []struct {
		nodes           Threads
		setting, suffix string
		total           int
	}{
		{Threads{0}, "", "", 0},
		{Threads{1}, "1", " with 1 thread", 1},
		{Threads{4, 0, 4}, "4", " with 4 threads", 12},
		{Threads{4, 16, 2}, "2 4 16", " with 2 to 16 threads", 22},
	} {
		read := ThreadsIn(map[string]string{ThreadsSetting: c.nodes.Setting()})
		if read.Setting() != c.setting || read.Suffix() != c.suffix || read.Total(len(c.nodes)) != c.total {
			t.Errorf("%+v: got %q, %q, %d", c, read.Setting(), read.Suffix(), read.Total(len(c.nodes)))
		}
	}
}
