package run_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"slotbench/internal/app/engine"
	"slotbench/internal/app/run"
	"slotbench/internal/app/run/agents"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/background"
	"slotbench/internal/testkit"
	"slotbench/targets/library"
	"slotbench/targets/null"
	"slotbench/targets/redis/redistest"
)

// saveSettingsArg makes the test program a driver that saves its settings in a file,
// and ends.
const saveSettingsArg = "save-the-settings"

// TestMain also runs the test program as a null responder, and as a driver.
func TestMain(m *testing.M) {
	switch {
	case len(os.Args) > 1 && os.Args[1] == system.ResponderArg:
		os.Exit(null.Main(os.Args[2:], os.Stderr))
	case len(os.Args) > 2 && os.Args[1] == saveSettingsArg:
		line, _ := bufio.NewReader(os.Stdin).ReadBytes('\n')
		_ = os.WriteFile(os.Args[2], line, 0o600) // the test fails without the file
		os.Exit(1)
	}
	redistest.Main(m)
}

// TestSettingsOfALibrary checks that a client library must follow only the flags that the
// user gave, and that a driver which ends at once leaves nothing on the server.
func TestSettingsOfALibrary(t *testing.T) {
	for name, c := range map[string]struct {
		option        option
		given         []string
		resp, clients int
	}{
		"no flags":   {func(*run.Options) {}, nil, 2, 2},
		"a protocol": {func(o *run.Options) { o.Client.RESP = 3 }, []string{"--resp"}, 3, 2},
		"a pipeline and a timeout": {
			func(o *run.Options) { o.Pipeline, o.Client.Timeout = 4, time.Second }, []string{"--pipeline", "--timeout"}, 2, 8,
		},
	} {
		t.Run(name, func(t *testing.T) {
			addr, conn := usersServer(t)
			path := filepath.Join(t.TempDir(), "settings.json")
			o := with(short, allowData, target("redis://"+addr), driver(fmt.Sprintf("exec:%q %s %q", os.Args[0], saveSettingsArg, path)))
			o.Client.Timeout = 0
			o.Client.Threads = 1
			c.option(&o)
			if _, err := mustPrepare(t, o).Measure(t.Context(), t.TempDir()); err == nil || len(conn.Keys()) != 1 {
				t.Errorf("got %v, and the server holds %q", err, conn.Keys())
			}
			var got library.Settings
			text := testkit.ReadFile(t, path)
			if err := json.Unmarshal(text, &got); err != nil {
				t.Fatal(err)
			}
			if !slices.Equal(got.Addrs, []string{addr}) || !slices.Equal(got.Given, c.given) || got.RESP != c.resp || got.Clients != c.clients {
				t.Errorf("the driver got %s", text)
			}
		})
	}
}

// invitation is a Progress that passes on the address at which agents can join.
type invitation struct {
	silent
	url chan string
}

func (p invitation) Say(format string, args ...any) {
	if _, addr, found := strings.Cut(fmt.Sprintf(format, args...), "nats://"); found {
		p.url <- "nats://" + addr
	}
}

func TestAnAgentSendsTheLoad(t *testing.T) {
	addr, conn := usersServer(t)
	progress := invitation{url: make(chan string, 1)}
	runner := run.NewRunner(progress)
	stopAgent := background.Go(t.Context(), func(ctx context.Context) {
		select {
		case url := <-progress.url:
			_ = agents.Serve(ctx, agents.Link{Join: url}, "agent", progress.silent.Say) // the run reports a missing agent
		case <-ctx.Done():
		}
	})
	defer stopAgent()
	defer runner.Close()
	s, err := runner.Prepare(with(short, allowData, listen, target("redis://"+addr)), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	record, err := s.Measure(testkit.Context(t), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	if len(record.Agents) != 1 || record.Totals.Requests != fewRequests || len(conn.Keys()) != 1 {
		t.Errorf("%d agents sent %d requests, and the server holds %q: %s", len(record.Agents), record.Totals.Requests, conn.Keys(), record.Partial)
	}
}

func TestRespondersStandInForTheNodes(t *testing.T) {
	primaries := 0
	err := mustPrepare(t, with(short, nodes(2), migrate(0))).WithResponders(t.Context(), nil, func(s *engine.Session) error {
		primaries = s.Primaries()
		return nil
	})
	if err != nil || primaries != 2 {
		t.Errorf("got %v and %d primaries, want 2", err, primaries)
	}
}
