package testbed

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/redis/peer"
	"slotbench/internal/testkit"
	"slotbench/internal/text/shell"
)

// markers holds the secrets that TestLeaks plants, by their kinds.
var markers = map[string]string{
	"password": "password-3f9a61c07be2",
	"token":    "token-58d2c4e7a190b6f3",
	"value":    "value-c71e0b94d25a",
	"key":      "9b7e41d06c3fa285", // the hash tag of the largest and busiest key
	"error":    "error-e04d8a36f1c9",
}

// leakRows lists commands with their default settings, and every place in which they show a
// marker. A private file is one that only its owner can read. Later rows use the files of earlier ones.
var leakRows = []struct{ line, shows string }{
	// Naming keys is the job of these.
	{"analyze keys URL --monitor 500ms --out keys", "key in a private file, key on the screen"},
	{"analyze top URL --out top", "key in a private file, key on the screen"},
	{"analyze dump URL", "key on the screen"},
	{"analyze templates URL", "key on the screen"},
	// A rehearsal names the big keys whose moves it has timed.
	{"loadgen rehearse URL --to 3 --duration 10s --replicas 0 --rate 100 --target reference --out rehearsal", "key in rehearsal/rehearsal.json"},
	// A recording is the data itself, and a copy's log lists the keys that it has written.
	{"analyze record URL --duration 2s --out recording", "key in a private file, value in a private file"},
	{"loadgen copy URL OTHER", "key in a private file"},

	{"analyze size URL --node-memory 1gb", ""},
	{"analyze latency URL --duration 1s", ""},
	{"analyze diff URL OTHER", ""},
	{"analyze plan URL", ""},
	{"analyze schemes URL --timing 1ms", ""},
	{"analyze anonymize URL", ""},
	{"analyze cache recording", ""},
	{"analyze fit recording -o fitted.yaml", ""},
	{"loadgen -w fitted.yaml SHORT", ""},
	{"loadgen replay recording --metrics METRICS --out replay", ""},
	{"loadgen replay recording --target local:redis --listen LINK --agents 1 --out agents", ""},
	{"loadgen URL --allow-data --metrics METRICS --listen LINK --agents 1 SHORT", ""},
	{"loadgen URL --allow-data --event \"at=100ms command node=0 run='CONFIG GET requirepass' undo=none\" SHORT", ""},
	{"loadgen sweep URL --allow-data --vary pipeline=1,2 --runs 1 --turns 0 SHORT", ""},
	{"loadgen versus URL OTHER --allow-data --keys 100 -c 2 --duration 5s --turns 250ms", ""},
	{"loadgen capacity URL --allow-data --slo p50<1m --keys 100 -c 2 --trial 200ms --searches 1 --resolution 0.3 --hold 0 --curve 0", ""},
	{"loadgen report replay --details", ""},
	{"loadgen compare replay agents", ""},
	{"analyze balance URL --apply --tolerance 50% --max-latency off", ""},

	// Every user sees a command line. That is why passwords and tokens also come from files and variables.
	{"loadgen --listen LINK --agents 1 --token " + markers["token"] + " --nodes 1 SHORT", "token in the process list"},
}

// TestLeaks searches files, screens, process lists, Prometheus output and the agents' link for the markers.
func TestLeaks(t *testing.T) {
	testkit.Long(t)
	testkit.Linux(t, "it reads the process list from /proc")
	s := &leakSite{programs: build(t), dir: t.TempDir(), searched: map[string]string{}}
	s.startServers(t)
	s.plant(t)
	for _, row := range leakRows {
		if got := s.shown(t, row.line); got != row.shows {
			t.Errorf("%s\nshows %q, want %q", row.line, got, row.shows)
		}
	}
}

// leakSite is where the commands of TestLeaks run.
type leakSite struct {
	programs, dir string
	url, other    string
	app           *peer.Conn
	searched      map[string]string // the files of earlier commands, with their contents
}

func sessionKey(tag string) string { return "session:{" + tag + "}:cart" }

// startServers starts a cluster whose first node has all slots, and another server. Their command lines lack the password.
func (s *leakSite) startServers(t *testing.T) {
	first := peer.Start(t, "--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0")
	second := peer.Start(t, "--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0")
	other := peer.Start(t)
	cluster := peer.DialCluster(t, first, second)
	cluster.Form("0-16383", "")
	for _, conn := range append(cluster, peer.Dial(t, other)) {
		conn.Text("CONFIG", "SET", "requirepass", markers["password"])
	}
	s.url, s.other, s.app = "redis://"+first, "redis://"+other, cluster[0]
}

func (s *leakSite) plant(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		s.app.Text("SET", sessionKey(fmt.Sprintf("%016x", random.Uint64())), markers["value"])
	}
	s.sendTraffic(t)
}

// sendTraffic sends what the application does. Only the reply of its script has the whole marker.
func (s *leakSite) sendTraffic(t *testing.T) {
	key := sessionKey(markers["key"])
	s.app.Text("SET", key, strings.Repeat(markers["value"], 100))
	for range 500 {
		s.app.Do("GET", key)
	}
	begin, rest, _ := strings.Cut(markers["error"], "-")
	script := fmt.Sprintf("return redis.error_reply('ERR %s' .. '-%s')", begin, rest)
	if reply := s.app.Do("EVAL", script, "1", key); !bytes.Contains(reply, []byte(markers["error"])) {
		t.Fatalf("the script has replied %q", reply)
	}
}

// command returns a command that has the password and the token in its environment.
func (s *leakSite) command(t *testing.T, line string) *exec.Cmd {
	words, err := shell.Split(line)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), commandLimit)
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, filepath.Join(s.programs, words[0]), words[1:]...)
	cmd.Dir = s.dir
	cmd.Env = append(os.Environ(), "REDISCLI_AUTH="+markers["password"], "VALKEYCLI_AUTH=", "SLOTBENCH_TOKEN="+markers["token"])
	return cmd
}

// shown runs a command, and returns which markers it has shown where.
func (s *leakSite) shown(t *testing.T, line string) string {
	found := map[string]bool{}
	search := func(place string, text []byte) {
		for kind, marker := range markers {
			if bytes.Contains(text, []byte(marker)) {
				found[kind+" "+place] = true
			}
		}
	}
	link, metrics := fmt.Sprint("127.0.0.1:", testkit.Port(t)), fmt.Sprint("127.0.0.1:", testkit.Port(t))
	endAgent := func() {}
	if strings.Contains(line, "LINK") {
		endAgent = s.startAgent(t, link, search)
	}
	cmd := s.command(t, strings.NewReplacer("URL", s.url, "OTHER", s.other, "LINK", link, "METRICS", metrics,
		"SHORT", "--keys 100 -c 2 --rate 100 --duration 1s --warmup 0s --timeout 1m").Replace(line))
	var screen bytes.Buffer
	cmd.Stdout = &screen
	cmd.Stderr = &screen
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	scraped := false
	for samples := time.Tick(100 * time.Millisecond); len(ended) == 0; <-samples {
		search("in the process list", processList())
		if strings.Contains(line, "--monitor") || strings.HasPrefix(line, "analyze record") || strings.HasPrefix(line, "analyze latency") {
			s.sendTraffic(t)
		}
		if page := scrape(metrics); page != nil {
			search("in the metrics", page)
			scraped = true
		}
	}
	// A replay has the errors of the script, and so may fail.
	if err := <-ended; err != nil && !strings.Contains(screen.String(), "Verdict") || scraped != strings.Contains(line, "METRICS") {
		t.Errorf("%s: %v; its metrics were read: %t\n%s", line, err, scraped, &screen)
	}
	endAgent()
	search("on the screen", screen.Bytes())
	s.searchNewFiles(t, search)
	return strings.Join(slices.Sorted(maps.Keys(found)), ", ")
}

// startAgent starts an agent that joins through a relay. end stops it, and searches its screen and its link.
func (s *leakSite) startAgent(t *testing.T, link string, search func(place string, text []byte)) (end func()) {
	relay, captured := testkit.Capture(t, link)
	agent := s.command(t, "loadgen agent --join nats://"+relay)
	var screen bytes.Buffer
	agent.Stdout = &screen
	agent.Stderr = &screen
	ended := testkit.StartChild(t, agent)
	return func() {
		_ = agent.Process.Signal(os.Interrupt) // it fails only if the agent has ended
		<-ended
		search("on an agent's screen", screen.Bytes())
		search("on the agents' link", captured())
	}
}

func (s *leakSite) searchNewFiles(t *testing.T, search func(place string, text []byte)) {
	err := filepath.WalkDir(s.dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		content := testkit.ReadFile(t, path)
		switch {
		case s.searched[path] == string(content):
		case info.Mode().Perm()&0o077 == 0:
			search("in a private file", content)
		default:
			search("in "+strings.TrimPrefix(path, s.dir+"/"), content)
		}
		s.searched[path] = string(content)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// processList returns the command lines of all processes.
func processList() (lines []byte) {
	files, _ := filepath.Glob("/proc/[0-9]*/cmdline") // the pattern is valid
	for _, file := range files {
		line, _ := os.ReadFile(file) // the process may have ended
		lines = append(lines, line...)
	}
	return lines
}

// scrape returns the metrics at an address, or nil if nobody serves them.
func scrape(addr string) []byte {
	response, err := http.Get("http://" + addr + "/metrics")
	if err != nil {
		return nil
	}
	defer response.Body.Close()
	page, _ := io.ReadAll(response.Body) // the run may end meanwhile
	return page
}
