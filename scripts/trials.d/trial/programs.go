package trial

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// The environment variables that name the folders of a trial. Where one is unset,
// Prepare sets it, so the processes that a trial starts use the same folders.
const (
	ProgramsVariable = "PROGRAMS"     // holds loadgen, analyze and server
	FolderVariable   = "TRIAL_FOLDER" // for the trial's files
)

// Program returns the path of loadgen, analyze or server.
func Program(name string) string { return filepath.Join(os.Getenv(ProgramsVariable), name) }

// Folder returns the folder for the trial's files.
func Folder() string { return os.Getenv(FolderVariable) }

// Prepare makes the trial's folder and, if build is set, the programs. Then it calls
// run. Afterwards it deletes both, unless the environment had named them.
func Prepare(ctx context.Context, build bool, run func() error) error {
	build = build && os.Getenv(ProgramsVariable) == ""
	for _, variable := range []string{ProgramsVariable, FolderVariable} {
		dir, err := filepath.Abs(os.Getenv(variable))
		if os.Getenv(variable) == "" {
			dir, err = os.MkdirTemp("", "slotbench-trial-")
			defer os.RemoveAll(dir)
		}
		if err := cmp.Or(err, os.Setenv(variable, dir)); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(Folder(), 0o755); err != nil {
		return err
	}
	if build {
		fmt.Fprintln(os.Stderr, "building the programs")
		if err := Build(ctx, Program(""), "slotbench/cmd/..."); err != nil {
			return err
		}
	}
	return run()
}

// Build builds programs of this repository into a folder. Each program gets the
// name of its package's folder. args are arguments of go build, such as
// "slotbench/cmd/loadgen". If they are only programs that the folder in
// ProgramsVariable holds, Build links to those instead.
func Build(ctx context.Context, dir string, args ...string) error {
	if built := prebuilt(args); built != nil {
		var errs []error
		for _, program := range built {
			errs = append(errs, os.Symlink(program, filepath.Join(dir, filepath.Base(program))))
		}
		return errors.Join(errs...)
	}
	_, err := Run(ctx, append([]string{"go", "build", "-o", dir + string(filepath.Separator)}, args...)...)
	return err
}

// prebuilt returns the paths of the programs of the given packages, or nil unless
// the folder in ProgramsVariable holds all of them.
func prebuilt(packages []string) (paths []string) {
	folder := os.Getenv(ProgramsVariable)
	if folder == "" {
		return nil
	}
	for _, p := range packages {
		path, err := filepath.Abs(filepath.Join(folder, filepath.Base(p)))
		if err != nil {
			return nil
		}
		if info, err := os.Stat(path); err != nil || info.IsDir() {
			return nil
		}
		paths = append(paths, path)
	}
	return paths
}

// Programs builds Go programs into a new temporary folder, which the trial can
// also use for its files. Calling remove deletes the folder.
func Programs(ctx context.Context, args ...string) (dir string, remove func(), err error) {
	if dir, err = os.MkdirTemp("", "slotbench-trial-"); err != nil {
		return "", nil, err
	}
	remove = func() { _ = os.RemoveAll(dir) }
	if err = Build(ctx, dir, args...); err != nil {
		remove()
	}
	return dir, remove, err
}

// Reference is the name of this repository's own server.
const Reference = "reference"

// Products holds the names that Server accepts.
var Products = []string{"redis7", "redis8", "valkey", Reference}

// ServerHelp is a paragraph for usage messages that explains where Server looks
// for servers.
const ServerHelp = `Products are redis7, redis8, valkey and reference. The command lines of the first three
are in REDIS_SERVER (default redis-server), REDIS8_SERVER and VALKEY_SERVER (default
valkey-server).
`

// Server returns the command line of a product's server. It expects the
// reference server in dir, where Build has put it. A name that is not in
// Products is treated as a command line. Server returns nil if the product is not
// installed.
func Server(dir, name string) []string {
	switch name {
	case "redis7":
		return Find("redis-server")
	case "redis8":
		return Find("redis8-server")
	case "valkey":
		return Find("valkey-server")
	case Reference:
		return []string{filepath.Join(dir, "server")}
	}
	return Installed(name)
}

// Find returns the command line of a program such as redis-cli: the value of an
// environment variable such as REDIS_CLI or, if that is empty, the name itself.
// It returns nil if the program is not installed.
func Find(name string) []string {
	variable := strings.ToUpper(strings.ReplaceAll(name, "-", "_"))
	return Installed(cmp.Or(os.Getenv(variable), name))
}

// Installed returns the words of a command line, or nil if its program is not
// installed.
func Installed(line string) []string {
	command := strings.Fields(line)
	if len(command) == 0 {
		return nil
	}
	if _, err := exec.LookPath(command[0]); err != nil {
		return nil
	}
	return slices.Clip(command)
}

// CLI returns the command line of redis-cli, or else of valkey-cli, followed by
// args.
func CLI(args ...string) ([]string, error) {
	for _, command := range [][]string{Find("redis-cli"), Installed("redis-cli"), Find("valkey-cli")} {
		if command != nil {
			return append(command, args...), nil
		}
	}
	return nil, errors.New("neither redis-cli nor valkey-cli is in PATH: install one with scripts/peers, or name it in REDIS_CLI")
}
