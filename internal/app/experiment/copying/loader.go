package copying

import (
	"context"
	"errors"
	"fmt"
	"os/exec"

	"slotbench/internal/app/experiment/system"
	"slotbench/internal/app/keycopy"
	"slotbench/internal/base/host"
	"slotbench/targets/redis"
)

// load starts a server on this machine, loads an append-only file into it,
// and returns the server as the source of the copy.
//
// The file's commands can't be sent to the target itself, because the result
// would be wrong. The target has keys of its own, a command may need slots of
// several nodes, and after an interruption some commands would run twice. The
// local server makes the result exact. It needs as much memory as the server
// that wrote the file.
func load(ctx context.Context, log *keycopy.FileLog, binary string) (source keycopy.Source, end func() error, err error) {
	command, err := loader(binary)
	if err != nil {
		return nil, nil, err
	}
	launched, err := redis.Launch(ctx, redis.LaunchOptions{Nodes: 1, Command: command,
		Args: []string{"--repl-diskless-load", "on-empty-db"}})
	if err != nil {
		return nil, nil, fmt.Errorf("start a server to load %s: %w", log.Name, err)
	}
	stop := func() error { return launched.Close(context.WithoutCancel(ctx)) }
	server, err := redis.Connect(ctx, "redis://"+launched.Access().Addrs[0], redis.AttachOptions{})
	if err != nil {
		return nil, nil, errors.Join(err, stop())
	}
	end = func() error { return errors.Join(server.Close(), stop()) }
	free := host.FreeBytes()
	if err := log.Into(ctx, server, keycopy.FeedOptions{MemoryBytes: max(0, free/10*8)}); err != nil {
		if binary == "" && command[0] != "redis-server" && command[0] != "valkey-server" {
			err = fmt.Errorf("%w (the reference server loaded it, because redis-server and valkey-server are not installed)", err)
		}
		return nil, nil, errors.Join(err, end())
	}
	return keycopy.Loaded(server, log.Name), end, nil
}

// loader returns the command line of the server that loads a file. It prefers
// an installed Redis or Valkey, since the reference server has neither modules
// nor functions.
func loader(binary string) ([]string, error) {
	if binary != "" {
		return []string{binary}, nil
	}
	for _, name := range []string{"redis-server", "valkey-server"} {
		if _, err := exec.LookPath(name); err == nil {
			return []string{name}, nil
		}
	}
	return system.OwnCommand(system.NodeArg)
}
