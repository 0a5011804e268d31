package buildinfo

import (
	"runtime/debug"
	"testing"
)

func TestVersionOfABuild(t *testing.T) {
	revision := debug.BuildSetting{Key: "vcs.revision", Value: "0123456789abcdef0123"}
	changed := debug.BuildSetting{Key: "vcs.modified", Value: "true"}
	clean := debug.BuildSetting{Key: "vcs.modified", Value: "false"}
	for _, c := range []struct {
		module   string
		settings []debug.BuildSetting
		want     string
	}{
		{"", nil, "(devel)"},
		{"(devel)", nil, "(devel)"},
		{"v1.2.3", nil, "v1.2.3"},
		{"v1.2.3", []debug.BuildSetting{revision, clean}, "v1.2.3"},
		{"v1.2.3+dirty", []debug.BuildSetting{revision, changed}, "v1.2.3+dirty"},
		{"(devel)", []debug.BuildSetting{revision, clean}, "0123456789ab"},
		{"", []debug.BuildSetting{revision, changed}, "0123456789ab+dirty"},
	} {
		info := &debug.BuildInfo{Main: debug.Module{Version: c.module}, Settings: c.settings}
		if got := versionIn(info); got != c.want {
			t.Errorf("module %q, settings %v: %q, want %q", c.module, c.settings, got, c.want)
		}
	}
}
