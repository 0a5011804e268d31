package cache

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial"
)

const (
	batchesPerSecond = 20
	// leadIn is how long the application has run when the log begins.
	leadIn = 45 * time.Second
	// keyBytes is about what a key takes beside its value; it only serves to choose maxmemory.
	keyBytes = 100
)

// measurement is what the server with too little memory did, and the inputs for analyze.
type measurement struct {
	files                 []string
	server                string
	maxmemory, emptyBytes int64
	hits                  []bool  // of each read
	lifeSeconds           float64 // from a key's write to its eviction, on average
}

func countHits(hits []bool) (n int) {
	for _, hit := range hits {
		if hit {
			n++
		}
	}
	return n
}

// application is the client of one server.
type application struct {
	*trial.Instance
	hits []bool
}

func measure(ctx context.Context, o options, c *testCase, path string) (*measurement, error) {
	before := int(leadIn.Seconds()) * o.rate
	if c.input == asTrace {
		before = 0
	}
	calls, err := c.requests(before + int(o.duration.Seconds())*o.rate)
	if err != nil {
		return nil, err
	}
	room := int64(c.share * float64(bytesOf(calls[before:(before+len(calls))/2])))
	limited, emptyBytes, err := start(ctx, c, room)
	if err != nil {
		return nil, err
	}
	defer limited.Close()
	m := &measurement{maxmemory: emptyBytes + room, emptyBytes: emptyBytes, server: "redis-" + limited.Client.Info("redis_version")}
	if c.product == "valkey" {
		m.server = "valkey-" + limited.Client.Info("valkey_version")
	}
	began := time.Now()
	if c.input == asTrace {
		m.files, err = runTrace(ctx, o, calls, limited, path)
	} else {
		m.files, err = runLogged(ctx, o, c, calls[:before], calls[before:], limited, room, path)
	}
	if err != nil {
		return nil, err
	}
	m.hits = limited.hits
	keys, _ := limited.Client.Ask("DBSIZE").Int()
	m.lifeSeconds = float64(keys) * time.Since(began).Seconds() / float64(limited.number("evicted_keys"))
	if hits := limited.number("keyspace_hits"); hits != int64(countHits(m.hits)) {
		return nil, fmt.Errorf("the server counts %d hits, and its client %d", hits, countHits(m.hits))
	}
	return m, limited.Client.Err
}

// bytesOf returns roughly the memory of all keys that some calls name.
func bytesOf(calls []call) (bytes int) {
	seen := map[string]bool{}
	for _, c := range calls {
		if !seen[c.key] {
			seen[c.key] = true
			bytes += keyBytes + c.valueBytes
		}
	}
	return bytes
}

// start starts a server with room for some bytes of keys, or without a limit if that is 0.
func start(ctx context.Context, c *testCase, room int64) (_ *application, emptyBytes int64, _ error) {
	command := trial.Server(c.product)
	if command == nil {
		return nil, 0, fmt.Errorf("%s is not installed", c.product)
	}
	// The histograms of latencies would take memory as the commands appear.
	s, err := trial.Serve(ctx, command, nil, "--maxmemory-policy", c.policy, "--latency-tracking", "no")
	if err != nil {
		return nil, 0, err
	}
	a := &application{Instance: s}
	a.number("used_memory") // the first INFO allocates buffers
	emptyBytes = a.number("used_memory")
	if room > 0 {
		s.Client.Ask("CONFIG", "SET", "maxmemory", strconv.FormatInt(emptyBytes+room, 10))
	}
	return a, emptyBytes, nil
}

func (a *application) number(field string) int64 {
	n, err := strconv.ParseInt(a.Client.Info(field), 10, 64)
	a.Client.Err = cmp.Or(a.Client.Err, err)
	return n
}

// runTrace sends the calls, and writes them as a trace with the times at which they were sent.
func runTrace(ctx context.Context, o options, calls []call, to *application, path string) ([]string, error) {
	var data []byte
	err := pace(ctx, o.rate, calls, func(batch []call) error {
		for _, c := range batch {
			id, _ := strconv.ParseUint(c.key, 10, 64) // the keys of a trace are numbers
			data = appendOracle(data, time.Now().Unix(), id, c.valueBytes)
		}
		return to.sendInTurn(batch)
	})
	return []string{path + ".bin"}, errors.Join(err, os.WriteFile(path+".bin", data, 0o644))
}

// runLogged sends the calls to the limited server and to a second one, and records the
// later calls on that.
func runLogged(
	ctx context.Context, o options, c *testCase, early, late []call, limited *application, room int64, path string,
) ([]string, error) {
	if room /= 2; c.input != evicting {
		room = 0
	}
	recorded, _, err := start(ctx, c, room)
	if err != nil {
		return nil, err
	}
	defer recorded.Close()
	both := func(batch []call) error { return errors.Join(limited.send(batch), recorded.send(batch)) }
	if err := pace(ctx, o.rate, early, both); err != nil {
		return nil, err
	}
	files := []string{path + ".log"}
	if c.input == withDump {
		files = append(files, path+".rdb")
		if err := dump(ctx, recorded.Addr, files[1]); err != nil {
			return nil, err
		}
	}
	stop, err := monitor(recorded, files[0])
	if err != nil {
		return nil, err
	}
	err = pace(ctx, o.rate, late, both)
	return files, errors.Join(err, stop())
}

func dump(ctx context.Context, addr, path string) error {
	// The backlog that the transfer leaves behind would take the memory of a small server.
	if _, err := trial.Ask(addr, "CONFIG", "SET", "repl-diskless-sync-delay", "0", "repl-backlog-size", "16kb"); err != nil {
		return err
	}
	line, err := trial.CLI("-u", "redis://"+addr, "--rdb", path)
	if err == nil {
		_, err = trial.Run(ctx, line...)
	}
	return err
}

// monitor writes a server's MONITOR to a file, until stop is called.
func monitor(a *application, path string) (stop func() error, err error) {
	conn, err := net.Dial("tcp", a.Addr)
	if err != nil {
		return nil, err
	}
	in := bufio.NewReader(conn)
	if _, err = io.WriteString(conn, "MONITOR\r\n"); err == nil {
		_, err = in.ReadString('\n')
	}
	var file *os.File
	if err == nil {
		file, err = os.Create(path)
	}
	if err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	copied := make(chan error, 1)
	go func() {
		_, err := io.Copy(file, in)
		copied <- err
	}()
	return func() error {
		_, err := io.WriteString(conn, "QUIT\r\n") // the server first sends the rest of the log
		return errors.Join(err, <-copied, file.Close(), conn.Close())
	}, nil
}

// pace calls send with one batch after another, at a rate of calls a second.
func pace(ctx context.Context, rate int, calls []call, send func([]call) error) error {
	due := time.Now()
	for batch := range slices.Chunk(calls, rate/batchesPerSecond) {
		due = due.Add(time.Second / batchesPerSecond)
		if err := cmp.Or(await.Pause(ctx, time.Until(due)), send(batch)); err != nil {
			return err
		}
	}
	return nil
}

// sendInTurn works like send, but reads a key again only after its fill. A trace does not
// show that two reads were under way at once, as a log does.
func (a *application) sendInTurn(batch []call) error {
	for i, c := range batch {
		if slices.ContainsFunc(batch[:i], func(earlier call) bool { return earlier.key == c.key }) {
			return errors.Join(a.send(batch[:i]), a.sendInTurn(batch[i:]))
		}
	}
	return a.send(batch)
}

// send sends a batch, and then writes the keys that its reads have missed.
func (a *application) send(batch []call) error {
	if len(batch) == 0 {
		return nil
	}
	var frames []byte
	for _, c := range batch {
		frames = append(frames, c.frame...)
	}
	if err := a.Write(frames); err != nil {
		return err
	}
	var fills []call
	for _, c := range batch {
		reply, err := a.Client.Next()
		if err != nil {
			return err
		}
		if reply.IsError() && !strings.HasPrefix(string(reply.Text), "OOM") {
			return fmt.Errorf("%.60q answers %s", c.frame, reply.Text)
		}
		if c.fill == nil {
			continue
		}
		a.hits = append(a.hits, reply.Kind != resp.Null)
		if reply.Kind == resp.Null {
			fills = append(fills, call{frame: c.fill()})
		}
	}
	return a.send(fills)
}
