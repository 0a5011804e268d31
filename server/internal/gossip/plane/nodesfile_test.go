package plane

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
)

// openWith opens a NodesFile, and checks that it has the wanted text.
func openWith(t *testing.T, path, want string) *NodesFile {
	t.Helper()
	k, text, err := OpenNodesFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if string(text) != want {
		t.Errorf("%s has %q, want %q", path, text, want)
	}
	return k
}

func TestNodesFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "nodes.conf")
	k, late := openWith(t, path, ""), openWith(t, path, "")
	if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("Stat before the first write: got %v, want ErrNotExist", err)
	}
	for i, write := range []func([]byte) error{k.Write, k.WriteQuickly} {
		text := [...]string{"one\n", "two\n"}[i]
		if err := write([]byte(text)); err != nil {
			t.Fatal(err)
		}
		if _, _, err := OpenNodesFile(path); !errors.Is(err, errTaken) {
			t.Errorf("after writing %q, OpenNodesFile by a second node: got %v, want errTaken", text, err)
		}
		if err := late.Write(nil); !errors.Is(err, errTaken) {
			t.Errorf("after writing %q, Write by a node that started at the same time: got %v, want errTaken", text, err)
		}
	}
	k.Close()
	if err := late.Write([]byte("three\n")); err == nil {
		t.Error("Write succeeded although another node wrote the file after it was opened; want an error")
	}
	k = openWith(t, path, "two\n")
	if err := k.Remove(); err != nil {
		t.Fatal(err)
	}
	if entries, err := os.ReadDir(filepath.Dir(path)); err != nil || len(entries) > 0 {
		t.Errorf("Remove left %v behind (%v), want an empty directory", entries, err)
	}
	if err := k.Write([]byte("four\n")); err != nil {
		t.Error(err)
	}
	k.Close()
	openWith(t, path, "four\n").Close()
}

// TestWriteQuickly checks that a reader gets the last text, even if an earlier
// one was longer. Sync must then write this text to the file itself.
func TestWriteQuickly(t *testing.T) {
	path := filepath.Join(t.TempDir(), "nodes.conf")
	k := openWith(t, path, "")
	last := ""
	for _, length := range []int{100, 900, 10, 9000, 7} {
		last = strings.Repeat("x", length) + "\n"
		if err := k.WriteQuickly([]byte(last)); err != nil {
			t.Fatal(err)
		}
		k.Close()
		k = openWith(t, path, last)
	}
	if err := k.Sync(); err != nil {
		t.Error(err)
	}
	k.Close()
	if got, err := os.ReadFile(path); err != nil || string(got) != last {
		t.Errorf("the file has %q, want %q (%v)", got, last, err)
	}
	if entries, err := os.ReadDir(filepath.Dir(path)); err != nil || len(entries) != 1 {
		t.Errorf("files: %v (%v), want one", entries, err)
	}
}

// TestPowerFailure damages the draft in all the ways that a power failure can.
// A node must then read either the old text or the new one, but no mixture.
func TestPowerFailure(t *testing.T) {
	path := filepath.Join(t.TempDir(), "nodes.conf")
	k := openWith(t, path, "")
	const old, middle, last = "the old text\n", "a text that replaces it\n", "another that replaces it\n"
	if err := errors.Join(k.Write([]byte(old)), k.WriteQuickly([]byte(middle))); err != nil {
		t.Fatal(err)
	}
	before, err := os.ReadFile(path + draftSuffix)
	if err != nil {
		t.Fatal(err)
	}
	if err := k.WriteQuickly([]byte(last)); err != nil {
		t.Fatal(err)
	}
	whole, err := os.ReadFile(path + draftSuffix)
	if err != nil {
		t.Fatal(err)
	}
	k.Close()
	reads := func(draft []byte, want string) {
		t.Helper()
		if err := os.WriteFile(path+draftSuffix, draft, 0o600); err != nil {
			t.Fatal(err)
		}
		openWith(t, path, want).Close()
	}
	for n := range whole {
		reads(whole[:n], old)                                          // the end is missing
		reads(append(whole[:n:n], make([]byte, len(whole)-n)...), old) // the end was never written
		if mixed := append(whole[:n:n], before[min(n, len(before)):]...); n > 8 && string(mixed) != string(before) {
			reads(mixed, old) // a mixture of this draft and the previous one
		}
	}
	reads(whole, last)
	k = openWith(t, path, last)
	if err := k.Write([]byte("a synced one\n")); err != nil {
		t.Fatal(err)
	}
	k.Close()
	reads(whole, "a synced one\n") // the draft is older than the file
}

// TestRealServerLocksNodesFile checks that slotbench cannot open the file of a
// running Redis server.
func TestRealServerLocksNodesFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "nodes.conf")
	c := peer.Dial(t, peer.Redis7.Start(t, "--cluster-enabled", "yes", "--cluster-config-file", path))
	c.Text("CLUSTER", "MYID") // a server accepts connections before it locks the file, but answers only afterwards
	if _, _, err := OpenNodesFile(path); !errors.Is(err, errTaken) {
		t.Errorf("opening the file of a running Redis server: got %v, want errTaken", err)
	}
}
