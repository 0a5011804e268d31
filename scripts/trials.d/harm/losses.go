package harm

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"

	"slotbench/internal/base/await"
	"slotbench/scripts/trials.d/trial"
	"slotbench/targets"
)

// dataFolder is the folder of a server's append-only files, within its own.
const dataFolder = "appendonlydir"

// restartEmpty restarts a primary without its data, as one without persistence
// restarts.
func (r *round) restartEmpty(ctx context.Context) error {
	return r.lose(ctx, "restarts empty", func(s *side, number int, addr string) error { return restart(ctx, s, number, addr, "") })
}

// restartOlder restarts a primary from earlier files. Those of the cluster hold
// half of its keys. Those of the target hold what the copy wrote until a moment ago.
func (r *round) restartOlder(ctx context.Context) error {
	if r.onTarget {
		if err := errors.Join(r.backUp(r.target), await.Pause(ctx, r.upTo(longestDelayAfterChange))); err != nil {
			return err
		}
	}
	return r.lose(ctx, "restarts from older files", func(s *side, number int, addr string) error {
		return restart(ctx, s, number, addr, s.older[addr])
	})
}

// flush deletes the keys of a primary.
func (r *round) flush(ctx context.Context) error {
	return r.lose(ctx, "gets FLUSHALL", func(_ *side, _ int, addr string) error {
		_, err := trial.Ask(addr, "FLUSHALL")
		return err
	})
}

// lose makes a primary lose keys, and notes what the programs cannot be blamed
// for. The programs are frozen meanwhile, so that they change nothing between
// the loss and the note. They notice no more than broken connections.
func (r *round) lose(ctx context.Context, what string, do func(s *side, number int, addr string) error) error {
	s := r.harmed()
	number, addr, err := s.anyPrimary(ctx, r.random)
	if err != nil {
		return err
	}
	defer r.freeze()()
	if err := r.excuseLateLoss(); err != nil {
		return err
	}
	r.note("%s of the %s %s", addr, s.name, what)
	if err := do(s, number, addr); err != nil || r.onTarget {
		return err
	}
	return r.writeOff()
}

// freeze stops the programs until the returned function is called.
func (r *round) freeze() (thaw func()) {
	for _, c := range r.commands {
		c.Signal(syscall.SIGSTOP)
	}
	return func() {
		for _, c := range r.commands {
			c.Signal(syscall.SIGCONT)
		}
	}
}

// excuseLateLoss is called before the target loses keys. A copy that may have
// made its last check by now cannot know of the loss, so its exit code 0 says
// nothing about the target. The copy at the end of the round must still mend it.
func (r *round) excuseLateLoss() error {
	if !r.onTarget {
		return nil
	}
	held, err := census(r.target, 0)
	if err != nil {
		return err
	}
	late := len(r.keys.absentFrom(held)) == 0
	if r.first.name == "switch" {
		late = r.cluster.front.saw("client|pause")
	}
	if late {
		r.note("the copy may be complete already")
		r.commands[0].check = nil
	}
	return nil
}

// writeOff notes which keys the cluster has lost by itself, and of which of
// them the target has the last copies.
func (r *round) writeOff() error {
	if err := r.keys.writeOff(r.cluster); err != nil {
		return err
	}
	if r.target != nil {
		held, err := census(r.target, 0)
		if err != nil {
			return err
		}
		r.keys.noteLastCopies(held)
	}
	r.note("the cluster has lost %d keys; the target has %d of them", len(r.keys.gone), len(r.keys.lastCopies))
	return nil
}

// backUp copies the append-only files of all servers of a side.
func (r *round) backUp(s *side) error {
	s.older = map[string]string{}
	for _, addr := range s.Addrs {
		folder, err := folderOf(addr)
		if err != nil {
			return err
		}
		s.older[addr] = r.path("older-" + addr)
		if err := os.CopyFS(s.older[addr], os.DirFS(filepath.Join(folder, dataFolder))); err != nil {
			return err
		}
	}
	return nil
}

// restart kills a server, and starts it with the append-only files of another
// folder, or with none. It keeps its place in the cluster.
func restart(ctx context.Context, s *side, number int, addr, files string) error {
	folder, err := folderOf(addr)
	if err != nil {
		return err
	}
	if err := s.Signal(ctx, number, targets.Kill); err != nil {
		return err
	}
	data := filepath.Join(folder, dataFolder)
	if err := os.RemoveAll(data); err != nil {
		return err
	}
	if files != "" {
		if err := os.CopyFS(data, os.DirFS(files)); err != nil {
			return err
		}
	}
	if err := s.Start(ctx, number); err != nil || files != "" {
		return err
	}
	return s.loadLibrary(ctx, addr) // as the application would
}

// folderOf returns the working folder of a server that the round has launched.
func folderOf(addr string) (string, error) {
	reply, err := trial.Ask(addr, "CONFIG", "GET", "dir")
	if err != nil {
		return "", err
	}
	if len(reply.Elems) != 2 || !filepath.IsAbs(reply.Elems[1].Text) {
		return "", errors.New(addr + " does not name its folder")
	}
	return reply.Elems[1].Text, nil
}
