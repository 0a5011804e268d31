//go:build linux

package bench

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"time"

	"slotbench/scripts/trials.d/trial"
)

// benchServer is a running server with a folder for its data.
type benchServer struct {
	*trial.Instance
	name   string
	folder string
}

// start starts a server on the core given by -server-cpu.
func (o benchOptions) start(ctx context.Context, p product, extra ...string) (*benchServer, error) {
	root, dir := "", trial.Folder()
	if p.command[0] == "chroot" {
		root, dir = p.command[1], filepath.Join(p.command[1], "tmp")
	}
	folder, err := os.MkdirTemp(dir, "slotbench-server-")
	if err != nil {
		return nil, err
	}
	s, err := trial.Serve(ctx, p.command, []int{o.serverCPU}, append([]string{"--dir", strings.TrimPrefix(folder, root)}, extra...)...)
	if err != nil {
		_ = os.RemoveAll(folder) // the first error is more useful
		return nil, fmt.Errorf("%s: %w", p.name, err)
	}
	return &benchServer{s, p.name, folder}, nil
}

func (s *benchServer) stop() {
	s.Close()
	_ = os.RemoveAll(s.folder)
}

// fillBatch is the number of commands per pipeline when filling a server.
const fillBatch = 1000

// fill runs each command text once for each number below count.
func (s *benchServer) fill(ctx context.Context, valueBytes, count int, texts ...string) error {
	rnd := rand.New(rand.NewPCG(7, 8))
	return s.send(ctx, len(texts)*count, func(dst []byte, n int) []byte { return frame(dst, texts[n/count], n%count, valueBytes, rnd) })
}

// send sends count commands in pipelines, and reads their replies. The function
// command appends the nth command to dst.
func (s *benchServer) send(ctx context.Context, count int, command func(dst []byte, n int) []byte) error {
	var frames []byte
	for first := 0; first < count; first += fillBatch {
		size := min(fillBatch, count-first)
		frames = frames[:0]
		for i := range size {
			frames = command(frames, first+i)
		}
		if err := errors.Join(ctx.Err(), s.Write(frames)); err != nil {
			return err
		}
		for range size {
			reply, err := s.Client.Next()
			if err != nil {
				return fmt.Errorf("fill %s: %w", s.name, err)
			}
			if reply.IsError() {
				return fmt.Errorf("fill %s: unexpected reply %q", s.name, reply.Text)
			}
		}
	}
	return nil
}

// settledRSS waits until the resident memory has changed by at most 1% per
// second for five seconds in a row, or until a minute has passed. It returns the
// resident memory.
func (s *benchServer) settledRSS(ctx context.Context) (int64, error) {
	_, last, err := s.Usage()
	still := 0
	for waited := 0; err == nil && still < 5 && waited < 60 && ctx.Err() == nil; waited++ {
		time.Sleep(time.Second)
		var now int64
		_, now, err = s.Usage()
		still++
		if max(now-last, last-now) > last/100 {
			still = 0
		}
		last = now
	}
	return last, errors.Join(err, ctx.Err())
}
