// Package aofload has a local server execute append-only files, for the commands that need
// their values. It never changes those files.
package aofload

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"slotbench/internal/app/keycopy"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/await"
	"slotbench/internal/base/host"
	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/rdb"
	"slotbench/targets/nodes"
	"slotbench/targets/redis"
)

// Start starts a server on this machine, loads an append-only file into it,
// and returns the server. The args are further options for it.
//
// The file's commands can't be sent to the target itself, because the result
// would be wrong. The target has keys of its own, a command may need slots of
// several nodes, and after an interruption some commands would run twice. The
// local server makes the result exact. It needs as much memory as the server
// that wrote the file.
func Start(ctx context.Context, save *backupfiles.Save, binary string, args ...string) (_ *nodes.Nodes, end func() error, err error) {
	log := keycopy.NewFileLog(filepath.Base(save.Path()), save.Log())
	command, err := loader(binary, save.Header().Product)
	if err != nil {
		return nil, nil, err
	}
	launched, err := redis.Launch(ctx, redis.LaunchOptions{Nodes: 1, Command: command, Private: true,
		Args: append([]string{"--repl-diskless-load", "on-empty-db"}, args...)})
	if err != nil {
		return nil, nil, fmt.Errorf("start a server to load %s: %w", log.Name, err)
	}
	stop := func() error { return launched.Close(context.WithoutCancel(ctx)) }
	login := endpoint.Credentials{}.WithPassword(launched.Access().Password)
	server, err := redis.Connect(ctx, "redis://"+launched.Access().Addrs[0], redis.AttachOptions{Credentials: login})
	if err != nil {
		return nil, nil, errors.Join(err, stop())
	}
	end = func() error { return errors.Join(server.Close(), stop()) }
	free := host.FreeBytes()
	if err := log.Into(ctx, server, keycopy.FeedOptions{MemoryBytes: max(0, free/10*8)}); err != nil {
		if errors.Is(err, syscall.EPIPE) || errors.Is(err, syscall.ECONNRESET) {
			h := save.Header()
			err = fmt.Errorf("%s: %s has refused it: want a server as new as the one that wrote it (%s %s), first in PATH, or as --binary of copy",
				log.Name, command[0], h.Product, h.Server)
		}
		if binary == "" && command[0] != "redis-server" && command[0] != "valkey-server" {
			err = fmt.Errorf("%w (the built-in server loaded it, because redis-server and valkey-server are not installed)", err)
		}
		return nil, nil, errors.Join(err, end())
	}
	return server, end, nil
}

// AsDumps returns the paths of an inventory, with a temporary RDB file in place of each append-only
// file. It loads one at a time, so that a cluster needs only the memory of its largest node.
func AsDumps(ctx context.Context, files *backupfiles.Inventory, binary string) ([]string, error) {
	paths := slices.Clone(files.Paths)
	for _, save := range files.Saves {
		if save.Log() == nil {
			continue
		}
		path, err := files.TempFile(save.Path())
		if err != nil {
			return nil, err
		}
		server, end, err := Start(ctx, save, binary, "--dir", filepath.Dir(path), "--dbfilename", filepath.Base(path))
		if err == nil {
			err = errors.Join(saveDump(ctx, server), end())
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", filepath.Dir(save.Path()), err)
		}
		paths[slices.Index(paths, save.Path())] = path
	}
	return paths, nil
}

// saveDump has a server write its RDB file, which may take longer than a reply may.
func saveDump(ctx context.Context, server *nodes.Nodes) error {
	const checkEvery = 20 * time.Millisecond
	_, err := server.Do(ctx, 0, "BGSAVE")
	for ; err == nil; err = await.Pause(ctx, checkEvery) {
		switch info, err := server.Info(ctx, 0); {
		case err != nil:
			return err
		case info["rdb_bgsave_in_progress"] == "1":
		case info["rdb_last_bgsave_status"] == "ok":
			return nil
		default:
			return errors.New("the server that has loaded it cannot write a temporary RDB file: set TMPDIR to a folder with enough room")
		}
	}
	return err
}

// loader returns the command line of the server that loads a file. It prefers
// an installed Redis or Valkey, since the reference server has neither modules
// nor functions.
func loader(binary string, writer rdb.Product) ([]string, error) {
	if binary != "" {
		return []string{binary}, nil
	}
	names := []string{"redis-server", "valkey-server"}
	if writer == rdb.Valkey {
		slices.Reverse(names)
	}
	for _, name := range names {
		if _, err := exec.LookPath(name); err == nil {
			return []string{name}, nil
		}
	}
	return system.OwnCommand(system.NodeArg)
}
