package outfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func wantContent(t *testing.T, path, want string) {
	t.Helper()
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("%s holds %q, want %q; %v", path, got, want, err)
	}
}

func TestFailureLeavesTheOldFile(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, os.WriteFile("old", []byte("old"), 0o600))
	for _, name := range []string{"old", "new"} {
		err := Replace(name, 0o600, func(w io.Writer) error {
			fmt.Fprint(w, "a fragment")
			return syscall.ENOSPC
		})
		if !errors.Is(err, syscall.ENOSPC) || !strings.HasPrefix(err.Error(), "write "+name+": ") {
			t.Errorf("%s: got %v", name, err)
		}
	}
	wantContent(t, "old", "old")
	if entries, _ := os.ReadDir("."); len(entries) != 1 {
		t.Errorf("the folder holds %v", entries)
	}
}

func TestLinksAndModeStay(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t,
		os.MkdirAll("a/b", 0o700),
		os.WriteFile("a/real", []byte("old"), 0o600),
		os.Chmod("a/real", 0o664),
		os.Symlink("a/b", "folder"),
		os.Symlink("../real", "a/b/link"),
		os.Symlink("folder/link", "chain"),
		os.Symlink("a/missing", "dangling"),
	)
	for _, path := range []string{"a/real", "folder/link", "chain", "folder/../real"} {
		must(t, Write(path, []byte(path), 0o600))
		wantContent(t, "a/real", path)
		if info, err := os.Lstat("a/real"); err != nil || info.Mode() != 0o664 {
			t.Errorf("%s: got %v, %v; want the mode 0664", path, info, err)
		}
	}
	must(t, Write("dangling", []byte("new"), 0o600))
	wantContent(t, "a/missing", "new")
}

func TestWhatIsNoFileIsRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, os.Symlink("loop", "loop"), os.Mkdir("folder", 0o700))
	for path, want := range map[string]error{"loop": syscall.ELOOP, "folder": syscall.EISDIR, "missing/file": fs.ErrNotExist} {
		if err := Write(path, nil, 0o600); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", path, err, want)
		}
	}
}

func TestPipesAndDevicesAreWritten(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, syscall.Mkfifo("pipe", 0o600))
	reader, err := os.OpenFile("pipe", os.O_RDONLY|syscall.O_NONBLOCK, 0)
	must(t, err)
	defer reader.Close()
	must(t, Write("pipe", []byte("text"), 0o600))
	if got, err := io.ReadAll(reader); string(got) != "text" {
		t.Fatalf("the pipe gave %q, %v", got, err)
	}
	must(t, Write(os.DevNull, []byte("text"), 0o600))
}

func TestRedirectedDescriptorKeepsItsOtherOutput(t *testing.T) {
	t.Chdir(t.TempDir())
	file, err := os.Create("redirected")
	must(t, err)
	defer file.Close()
	must(t, os.Symlink(fmt.Sprint("/dev/fd/", file.Fd()), "stdout"))
	fmt.Fprint(file, "before, ")
	must(t, Write("stdout", []byte("ours, "), 0o600))
	fmt.Fprint(file, "after")
	wantContent(t, "redirected", "before, ours, after")
}

func TestPermissionsOfTheFileDecide(t *testing.T) {
	if os.Getuid() == 0 { // root may write everything
		const nobody = 65534
		must(t, syscall.Seteuid(nobody))
		t.Cleanup(func() { must(t, syscall.Seteuid(0)) })
	}
	t.Chdir(t.TempDir())
	must(t,
		os.WriteFile("protected", []byte("old"), 0o400),
		os.Mkdir("closed", 0o700),
		os.WriteFile("closed/open", []byte("the old text"), 0o600),
		os.Chmod("closed", 0o500),
	)
	defer os.Chmod("closed", 0o700)
	if err := Write("protected", []byte("new"), 0o600); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("a read-only file: got %v", err)
	}
	wantContent(t, "protected", "old")
	path := filepath.Join("closed", "open")
	must(t, Write(path, []byte("new"), 0o600))
	wantContent(t, path, "new")
}
