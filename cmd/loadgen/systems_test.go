package main

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/run"
	"slotbench/internal/base/lists"
)

// TestSharedServerArgs checks that a shared option reaches every local system whose product has it,
// in any order of the systems, and that the run of any other system warns.
func TestSharedServerArgs(t *testing.T) {
	const warning = " [server_settings_ignored]"
	for _, c := range []struct{ systems, args, want []string }{
		{
			[]string{"local:redis", "local:dragonfly", "reference"}, []string{"maxmemory 300mb"},
			[]string{"[maxmemory 300mb] []", "[maxmemory 300mb] []", "[maxmemory 300mb] []"},
		},
		{
			[]string{"local:redis", "local:dragonfly --server-arg hz=5"}, []string{"--proactor_threads=4", "io-threads 2", "HZ 20"},
			[]string{"[io-threads 2 HZ 20]" + warning, "[--proactor_threads=4 HZ 20 hz=5]" + warning},
		},
		{
			[]string{"local:redis", "local:valkey"}, []string{"io-threads 2", "no_such 1"},
			[]string{"[io-threads 2 no_such 1] []", "[io-threads 2 no_such 1] []"},
		},
		{
			[]string{"redis://127.0.0.1:1", "local:dragonfly"}, []string{"cache_mode"},
			[]string{"[] []", "[cache_mode] []"},
		},
	} {
		for range 2 {
			common := run.Options{Keys: 100}
			common.System.ServerArgs = c.args
			systems, err := parseSystems(common, c.systems, nil)
			got := lists.Map(systems, func(s namedSystem) string {
				setup, err := newProgram(io.Discard, io.Discard).runner.Prepare(s.options, time.Now())
				if err != nil {
					return err.Error()
				}
				return fmt.Sprint(setup.Plan.ServerArgs, setup.Plan.Notices.Codes())
			})
			if err != nil || !slices.Equal(got, c.want) {
				t.Errorf("%q with %q: got %q, %v; want %q", c.systems, c.args, got, err, c.want)
			}
			slices.Reverse(c.systems)
			slices.Reverse(c.want)
		}
	}
}

func TestNoFileHasTheSecretOfAServerOption(t *testing.T) {
	s := simulate(t, plain, "run --duration 1s --rate 100 --keys 100 --server-arg 'tls-client-key-file-pass hush1' reference",
		"local:redis --server-arg 'tls-key-file-pass hush2'", "local:valkey --server-arg='tls-key-file-pass hush3'").exits(exitOK)
	err := filepath.WalkDir(s.out, func(path string, _ fs.DirEntry, err error) error {
		if text, _ := os.ReadFile(path); strings.Contains(path+string(text), "hush") {
			t.Errorf("%s has a secret", path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
