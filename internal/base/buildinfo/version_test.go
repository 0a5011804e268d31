package buildinfo

import (
	"os"
	"runtime/debug"
	"strings"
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
		{"", nil, sourceVersion},
		{"(devel)", nil, sourceVersion},
		{"v1.2.3", nil, "v1.2.3"},
		{"v1.2.3", []debug.BuildSetting{revision, clean}, "v1.2.3"},
		{"v1.2.3+dirty", []debug.BuildSetting{revision, changed}, "v1.2.3+dirty"},
		{"(devel)", []debug.BuildSetting{revision, clean}, sourceVersion + "+0123456789ab"},
		{"", []debug.BuildSetting{revision, changed}, sourceVersion + "+0123456789ab.dirty"},
		{"v1.2.3-rc.1", []debug.BuildSetting{revision, clean}, "v1.2.3-rc.1"},
		{"v0.0.0-20270102150405-0123456789ab", nil, sourceVersion + "+0123456789ab"},
		// The tags of earlier commits do not count.
		{"v9.0.1-0.20270102150405-0123456789ab", []debug.BuildSetting{revision, clean}, sourceVersion + "+0123456789ab"},
		{"v9.0.0-rc.1.0.20270102150405-0123456789ab+dirty", []debug.BuildSetting{revision, changed}, sourceVersion + "+0123456789ab.dirty"},
	} {
		info := &debug.BuildInfo{Main: debug.Module{Version: c.module}, Settings: c.settings}
		if got := versionIn(info); got != c.want {
			t.Errorf("module %q, settings %v: %q, want %q", c.module, c.settings, got, c.want)
		}
	}
}

func TestTheChangelogBeginsWithThisVersion(t *testing.T) {
	page, err := os.ReadFile("../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	_, sections, _ := strings.Cut(string(page), "\n## ")
	if heading, _, _ := strings.Cut(sections, "\n"); heading != sourceVersion {
		t.Errorf("the first section of CHANGELOG.md is %q, want %q", heading, sourceVersion)
	}
}
