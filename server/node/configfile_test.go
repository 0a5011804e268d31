package node

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/server"
	"slotbench/server/internal/configfile"
)

// configFile writes a configuration file to a new folder, and returns its path.
func configFile(t *testing.T, text string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "redis.conf")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func content(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestConfigRewrite changes parameters of a node, and stores them with CONFIG
// REWRITE. The node must have them after a restart.
func TestConfigRewrite(t *testing.T) {
	dir := t.TempDir()
	path := configFile(t, fmt.Sprintf("# mine\nbind 127.0.0.1\nport 1\ndir %s\n\nsave 900 1\nsave 300 10\n# pace\nhz 20\nmaxmemory 1gb\ndatabases 16\n", dir))
	cmd, addr, parent := startChild(t, path, "--hz", "30")
	c := dial(t, addr)
	if info := c.do("INFO server"); !strings.Contains(info, "\r\nconfig_file:"+path+"\r\n") {
		t.Errorf("INFO does not name the configuration file: %s", info)
	}
	c.expect("CONFIG GET save", "*2\r\n$4\r\nsave\r\n$12\r\n900 1 300 10\r\n")
	c.expect("CONFIG GET hz", "*2\r\n$2\r\nhz\r\n$2\r\n30\r\n")
	c.expect("CONFIG SET timeout 7 maxclients 50", "+OK\r\n")
	c.expect(`CONFIG SET save "60 5"`, "+OK\r\n")
	c.expect("CONFIG REWRITE", "+OK\r\n")
	want := fmt.Sprintf("# mine\nbind 127.0.0.1\nport 0\ndir %s\n\nsave 60 5\n# pace\nhz 30\nmaxmemory 1gb\ndatabases 16\n"+
		"\n# Appended by CONFIG REWRITE\nmaxclients 50\ntimeout 7\n", dir)
	if got := content(t, path); got != want {
		t.Errorf("the file became\n%s\nwant\n%s", got, want)
	}
	parent.Close()
	awaitExit(t, cmd)

	_, addr, _ = startChild(t, path)
	c = dial(t, addr)
	c.expect("CONFIG GET timeout", "*2\r\n$7\r\ntimeout\r\n$1\r\n7\r\n")
	c.expect("CONFIG REWRITE", "+OK\r\n")
	if got := content(t, path); got != want {
		t.Errorf("nothing was changed, but the file became\n%s", got)
	}
}

func TestConfigRewriteWithoutFile(t *testing.T) {
	c := dial(t, startNode(t, nil))
	c.expect("CONFIG REWRITE", "-ERR The server is running without a config file\r\n")
	gone := filepath.Join(t.TempDir(), "gone")
	c = dial(t, startNode(t, func(config *server.Config) { config.File.Path = gone }))
	if got := c.do("CONFIG REWRITE"); !strings.HasPrefix(got, "-ERR Rewriting config file: ") {
		t.Errorf("without its file, CONFIG REWRITE returned %q, want an error", got)
	}
}

func TestConfigFileReportsEveryError(t *testing.T) {
	path := configFile(t, "loadmodule x.so\nhz fast\nrequirepass my secret\nport\ntls-port 6380\nsupervised systemd\nmaxclients 0\ntimeout -1\ncluster-slots 1000\n")
	var stderr bytes.Buffer
	code := Main(context.Background(), []string{path, "--nosuch", "1"}, io.Discard, &stderr)
	for _, want := range []string{
		`:1: unknown directive "loadmodule"`, `:2: hz "fast": argument couldn't be parsed`, ":3: requirepass: 2 values, want one",
		":4: port: no value", `:5: tls-port: the server does not have this`, ":6: supervised: ", ":9: --cluster-slots", "unknown option --nosuch",
	} {
		if !strings.Contains(stderr.String(), want) {
			t.Errorf("stderr lacks %q:\n%s", want, &stderr)
		}
	}
	if code != exitUsage || strings.Contains(stderr.String(), "secret") {
		t.Errorf("got exit code %d, want a usage error that does not reveal the password; stderr: %s", code, &stderr)
	}

	path = configFile(t, "maxclients 0\ntimeout -1\nhz 0\n")
	_, err := parse([]string{path, "--hz", "-5"}, nil)
	for _, want := range []string{path + ":1: maxclients: ", path + ":2: timeout: ", "\nhz: "} {
		if err == nil || !strings.Contains("\n"+err.Error(), want) {
			t.Errorf("the error lacks %q: %v", want, err)
		}
	}
}

func TestConfigFromStandardInput(t *testing.T) {
	o, err := parse([]string{"-", "--hz", "40"}, strings.NewReader("hz 20\ncluster-slots 1024\nsave 1 1\ndaemonize yes\nalways-show-logo no\n"))
	if err != nil {
		t.Fatal(err)
	}
	if o.config.Hz != 40 || o.slots != 1024 || len(o.config.Saving.Points) != 1 || o.config.File.Path != "" {
		t.Errorf("got options %+v; want hz 40, 1024 slots, one save point and no file path", o)
	}
	var log bytes.Buffer
	o.logIgnored(slog.New(slog.NewTextHandler(&log, nil)))
	for _, want := range []string{"stdin:4", "stays in the foreground", "always-show-logo"} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("the log has no %q: %s", want, &log)
		}
	}
}

// TestStartsWithRedisDefaults writes every parameter of a real server with its
// default value to a file. A node must accept this file.
func TestStartsWithRedisDefaults(t *testing.T) {
	real := peer.Dial(t, peer.Redis7.Start(t))
	var text strings.Builder
	parameters := real.Value("CONFIG", "GET", "*").Elems
	for pair := range slices.Chunk(parameters, 2) {
		if name := pair[0].Text; name != "replicaof" && name != "slaveof" { // their default value, no primary, cannot be written in a file
			fmt.Fprintln(&text, name, configfile.Quote(pair[1].Text))
		}
	}
	if len(parameters) < 300 {
		t.Errorf("the real server reported too few parameters:\n%s", &text)
	}
	if _, err := parse([]string{"-"}, strings.NewReader(text.String())); err != nil {
		t.Error(err)
	}
}

// TestRedisCLISetsTimeouts changes the node timeout of all nodes with redis-cli
// --cluster set-timeout. The nodes must write it to their configuration files.
func TestRedisCLISetsTimeouts(t *testing.T) {
	testkit.Long(t)
	t.Parallel()
	var paths []string
	addrs := startGossiping(t, 3, func(config *server.Config) {
		config.File.Path = configFile(t, "cluster-enabled yes\ncluster-node-timeout 5000\n")
		config.File.Dir = filepath.Dir(config.File.Path)
		paths = append(paths, config.File.Path)
	})
	createCluster(t, addrs)
	clusterCLI{t, peer.Redis7.CLI(t), addrs[0]}.run("set-timeout "+addrs[0]+" 20000", "3 OK, 0 ERR")
	for _, path := range paths {
		if text := content(t, path); !strings.HasPrefix(text, "cluster-enabled yes\ncluster-node-timeout 20000\n") {
			t.Errorf("%s lacks the new node timeout:\n%s", path, text)
		}
	}
}
