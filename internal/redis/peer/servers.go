package peer

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// Server is a real server that scripts/peers installs.
type Server struct {
	Name     string // of its subtests
	program  string // in PATH
	variable string // names another program

	product        string // the first word of its --version; "": any
	oldest, newest []int  // the releases that have what the tests use; nil: no limit
	wanted         string // the same, for people
}

// The real servers. Any is for a test that holds for whichever server a user has installed. A test
// that takes its truth from one version's replies, files or limits names that version.
var (
	Any = &Server{Name: "any", program: "redis-server", variable: "REDIS_SERVER",
		oldest: []int{7, 0}, wanted: "Redis 7.0 or newer"}
	// Redis7 is the version with which the reference server is compared.
	Redis7 = &Server{Name: "redis7", program: "redis-server", variable: "REDIS_SERVER",
		product: "Redis", oldest: []int{7, 0}, newest: []int{7, 0}, wanted: "Redis 7.0"}
	// Redis 8.4 and Valkey 9 are the first with atomic slot migration.
	Redis8 = &Server{Name: "redis8", program: "redis8-server", variable: "REDIS8_SERVER",
		product: "Redis", oldest: []int{8, 4}, wanted: "Redis 8.4 or newer"}
	Valkey = &Server{Name: "valkey", program: "valkey-server", variable: "VALKEY_SERVER",
		product: "Valkey", oldest: []int{9, 0}, wanted: "Valkey 9 or newer"}
)

// Servers lists them all, and Newer those with slot statistics, atomic slot migration and
// expiry of hash fields.
var (
	Servers = []*Server{Redis7, Redis8, Valkey}
	Newer   = Servers[1:]
)

// Each runs a test of something that differs between servers once for each of them, in
// parallel subtests.
func Each(t *testing.T, servers []*Server, test func(*testing.T, *Server)) {
	t.Helper()
	for _, s := range servers {
		t.Run(s.Name, func(t *testing.T) {
			t.Parallel()
			test(t, s)
		})
	}
}

// Binary returns the path of the server. It skips the test if that is missing, or is
// another product or version.
func (s *Server) Binary(t testing.TB) string {
	t.Helper()
	path, err := exec.LookPath(cmp.Or(os.Getenv(s.variable), s.program))
	if err != nil {
		t.Skipf("%s not found: %v; install it with scripts/peers or set %s", s.program, err, s.variable)
	}
	if banner := bannerOf(t, path); !s.is(banner) {
		t.Skipf("needs %s: %s is %q; install that with scripts/peers or set %s", s.wanted, path, banner, s.variable)
	}
	return path
}

// is reports whether a banner, such as "Redis server v=7.0.15", is that of the server.
func (s *Server) is(banner string) bool {
	name, version, _ := strings.Cut(banner, " v=")
	release := make([]int, 2)
	if _, err := fmt.Sscanf(version, "%d.%d", &release[0], &release[1]); err != nil {
		return false
	}
	return strings.HasPrefix(name, s.product) && slices.Compare(release, s.oldest) >= 0 &&
		(s.newest == nil || slices.Compare(release, s.newest) <= 0)
}

// banners holds the results of bannerOf by path.
var banners sync.Map

// bannerOf returns the product and the version with which a server's --version begins.
func bannerOf(t testing.TB, path string) string {
	t.Helper()
	if banner, ok := banners.Load(path); ok {
		return banner.(string)
	}
	out, err := exec.Command(path, "--version").Output()
	if err != nil {
		t.Fatalf("%s --version: %q: %v", path, out, err)
	}
	banner, _, _ := strings.Cut(strings.TrimSpace(string(out)), " sha=")
	banners.Store(path, banner)
	return banner
}

// CLI returns the path of a real redis-cli: the one next to the server, or else the one in PATH.
func (s *Server) CLI(t testing.TB) string {
	t.Helper()
	if server, err := filepath.EvalSymlinks(s.Binary(t)); err == nil {
		if beside, err := exec.LookPath(filepath.Join(filepath.Dir(server), "redis-cli")); err == nil {
			return beside
		}
	}
	path, err := exec.LookPath("redis-cli")
	if err != nil {
		t.Skipf("redis-cli not found: %v; install it with scripts/peers", err)
	}
	return path
}

// Start starts the server with the given options on a free port of 127.0.0.1, and returns
// its address. It is killed when the test ends.
func (s *Server) Start(t testing.TB, args ...string) (addr string) {
	t.Helper()
	return start(t, []string{s.Binary(t)}, args)
}

// StartSentinel starts the server as a Sentinel, with these lines in its configuration file.
func (s *Server) StartSentinel(t testing.TB, config ...string) (addr string) {
	t.Helper()
	return startOnFreePort(t, s.Binary(t), func(port int) []string {
		dir := t.TempDir()
		path := filepath.Join(dir, "sentinel.conf")
		if err := os.WriteFile(path, []byte(strings.Join(config, "\n")), 0o600); err != nil {
			t.Fatal(err)
		}
		return []string{path, "--sentinel", "--port", fmt.Sprint(port), "--bind", "127.0.0.1", "--dir", dir}
	})
}

// Binary returns the path of [Any] server.
func Binary(t testing.TB) string {
	t.Helper()
	return Any.Binary(t)
}

// CLI returns the path of the redis-cli of [Any] server.
func CLI(t testing.TB) string {
	t.Helper()
	return Any.CLI(t)
}

// Start starts [Any] server, as [Server.Start] does.
func Start(t testing.TB, args ...string) (addr string) {
	t.Helper()
	return Any.Start(t, args...)
}
