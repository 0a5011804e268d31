package system

import (
	"path/filepath"
	"testing"
)

func TestServerArgsAndFolders(t *testing.T) {
	o := &Options{Target: "redis"}
	if args, err := o.commandLine([]string{"include redis.conf"}); err != nil || !filepath.IsAbs(args[1]) {
		t.Errorf("got %q, %v; want a path that the server finds from its own folder", args, err)
	}
	if args, err := o.commandLine([]string{"--save 1 1 --dir /data"}); err == nil {
		t.Errorf("got %q, want a refusal", args)
	}
}
