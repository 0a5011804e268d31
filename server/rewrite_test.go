package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/base/host"
	"slotbench/server/internal/configfile"
)

// read returns the configuration that a file sets.
func read(t *testing.T, path string) Config {
	t.Helper()
	config := ProgramConfig(host.Actual().CPUs())
	config.File = ConfigFile{Path: path, Dir: filepath.Dir(path)}
	config.Dir = config.File.Dir
	directives, err := configfile.Load(path, config.File.Dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range directives {
		if err := config.SetDirective(d.Name, d.Words); err != nil {
			t.Fatalf("%s: %v", d.Place(), err)
		}
	}
	return config
}

// TestEditsGiveTheConfiguration changes parameters that are set in a file, or
// in a file that it includes. The edited file must set the new values.
func TestEditsGiveTheConfiguration(t *testing.T) {
	for _, test := range []struct{ file, included, changes, want string }{
		{"hz 20\n", "", "hz 30", "hz 30\n"},
		{"hz 20\n", "", "hz 20", "hz 20\n"},
		{"maxmemory 1gb\n", "", "maxmemory 1073741824", "maxmemory 1gb\n"},
		{"hz 20\ninclude more\n", "hz 5\n", "hz 30", "include more\n\nhz 30\n"},
		{"include more\nhz 20\n", "hz 5\n", "hz 30", "include more\nhz 30\n"},
		{"save 1 1\ninclude more\n", "save 2 2\n", "save 3 3 4 4", "include more\n\nsave \"\"\nsave 3 3\nsave 4 4\n"},
		{"save 1 1\n# c\nsave 2 2\n", "", "save ", "# c\nsave \"\"\n"},
		{"slaveof 127.0.0.1 1\n", "", "replicaof no one", ""},
		{"include more\n", "replicaof 127.0.0.1 1\n", "replicaof no one", "include more\n\nreplicaof no one\n"},
		{"slaveof 127.0.0.1 1\n", "", "replicaof ::1 2", "slaveof ::1 2\n"},
		{"", "", "requirepass a\nport 1", "\nrequirepass \"a\\x0aport 1\"\n"},
		{"bind 127.0.0.1\n", "", "bind * -::*", "bind * -::*\n"},
		{"lua-time-limit 7\n", "", "busy-reply-threshold 8", "lua-time-limit 8\n"},
		{"", "", "client-output-buffer-limit pubsub 1 2 3",
			"\nclient-output-buffer-limit normal 268435456 0 0\nclient-output-buffer-limit slave 268435456 67108864 60\nclient-output-buffer-limit pubsub 1 2 3\n"},
	} {
		dir := t.TempDir()
		path := filepath.Join(dir, "conf")
		write := func(name, text string) {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		write("conf", test.file)
		write("more", test.included)
		config := read(t, path)
		name, value, _ := strings.Cut(test.changes, " ")
		p, _ := findParameter(name)
		if err := p.set(&config, value); err != nil {
			t.Fatal(err)
		}
		directives, _ := configfile.Load(path, dir)
		edited := configfile.Rewrite(test.file, config.edits(directives))
		if got := strings.Replace(edited, "# Appended by CONFIG REWRITE\n", "", 1); got != test.want {
			t.Errorf("%q with %s became\n%s\nwant\n%s", test.file, test.changes, got, test.want)
		}
		write("conf", edited)
		again := read(t, path)
		for _, p := range parameters {
			if got, want := p.get(&again), p.get(&config); got != want {
				t.Errorf("%q with %s: %s is %q after the next start, want %q", test.file, test.changes, p.name, got, want)
			}
		}
	}
}

func TestPassOver(t *testing.T) {
	for _, test := range []struct {
		name, value  string
		ok, remarked bool
	}{
		{"lazyfree-lazy-expire", "no", true, false},
		{"lazyfree-lazy-expire", "yes", true, false},
		{"array-slice-size", "4096", true, false},
		{"hide-user-data-from-log", "yes", true, true},
		{"commandlog-execution-slower-than", "10000", false, false}, // an alias
		{"replica-ignore-maxmemory", "no", false, false},
		{"Active-Defrag-Ignore-Bytes", "104857600", true, false},
		{"supervised", "auto", true, true},
		{"supervised", "systemd", false, false},
		{"daemonize", "yes", true, true},
		{"daemonize", "no", false, false},     // the server has this parameter, so the directive is not ignored
		{"io-engine", "io_uring", true, true}, // as CONFIG REWRITE may have stored it
		{"io-engine", "epoll", false, false},
		{"pidfile", "/run/x.pid", true, true},
		{"databases", "32", false, false},
		{"loadmodule", "x.so", false, false},
	} {
		if remark, ok := PassOver(test.name, test.value); ok != test.ok || (remark != "") != test.remarked {
			t.Errorf("PassOver(%s, %s) returned an unexpected result: %q, %v", test.name, test.value, remark, ok)
		}
	}
	for name := range unsupported {
		if IsParameter(name) {
			t.Errorf("%s is listed as unsupported although the server has this parameter", name)
		}
	}
}
