package peer

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Server is a real server that scripts/peers installs.
type Server struct {
	Name     string // of its subtests
	program  string // in PATH
	variable string // names another program
	oldest   []int  // the first release with all that the tests use; nil: any
}

// The real servers. Redis 8.4 and Valkey 9 are the first with atomic slot migration.
var (
	Redis7 = &Server{Name: "redis7", program: "redis-server", variable: "REDIS_SERVER"}
	Redis8 = &Server{Name: "redis8", program: "redis8-server", variable: "REDIS8_SERVER", oldest: []int{8, 4}}
	Valkey = &Server{Name: "valkey", program: "valkey-server", variable: "VALKEY_SERVER", oldest: []int{9, 0}}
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

// Binary returns the path of the server. It skips the test if that is missing or too old.
func (s *Server) Binary(t testing.TB) string {
	t.Helper()
	path, err := exec.LookPath(cmp.Or(os.Getenv(s.variable), s.program))
	if err != nil {
		t.Skipf("%s not found: %v; install it with scripts/peers or set %s", s.program, err, s.variable)
	}
	if s.oldest != nil && slices.Compare(release(t, path), s.oldest) < 0 {
		t.Skipf("%s is older than %d.%d; install a newer one with scripts/peers or set %s", path, s.oldest[0], s.oldest[1], s.variable)
	}
	return path
}

// release returns the major and minor version of a server.
func release(t testing.TB, path string) []int {
	t.Helper()
	out, err := exec.Command(path, "--version").Output()
	var major, minor int
	if err == nil {
		_, version, _ := strings.Cut(string(out), " v=")
		_, err = fmt.Sscanf(version, "%d.%d", &major, &minor)
	}
	if err != nil {
		t.Fatalf("%s --version: %q: %v", path, out, err)
	}
	return []int{major, minor}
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
	return start(t, s.Binary(t), args)
}

// Binary returns the path of Redis 7, with which the reference server is compared, and which
// serves the tests that any server would do for.
func Binary(t testing.TB) string {
	t.Helper()
	return Redis7.Binary(t)
}

// CLI returns the path of Redis 7's redis-cli.
func CLI(t testing.TB) string {
	t.Helper()
	return Redis7.CLI(t)
}

// Start starts Redis 7, as [Server.Start] does.
func Start(t testing.TB, args ...string) (addr string) {
	t.Helper()
	return Redis7.Start(t, args...)
}
