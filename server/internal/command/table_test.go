package command

import (
	"strings"
	"testing"
)

// TestQuickNames checks that find returns every command, in upper and lower
// case, and no command for other names.
func TestQuickNames(t *testing.T) {
	all := newTable(groups())
	for name, want := range all.byName {
		mixed := strings.ToUpper(name[:1]) + name[1:]
		for _, written := range []string{name, strings.ToUpper(name), mixed} {
			if cmd, _ := all.find([][]byte{[]byte(written)}); cmd != want {
				t.Errorf("find(%s) returned the wrong command: %v", written, cmd)
			}
		}
		if len(name) <= quickBytes && all.quick.find([]byte(name)) != want {
			t.Errorf("quick.find(%s) did not return the command", name)
		}
		for _, other := range []string{name[1:], name + "x", "\x00" + name, name + "\x00"} {
			if all.byName[other] == nil && all.quick.find([]byte(other)) != nil {
				t.Errorf("quick.find(%q) returned a command, want nil", other)
			}
		}
	}
	if all.quick.find(nil) != nil {
		t.Error("quick.find returned a command for the empty name, want nil")
	}
}
