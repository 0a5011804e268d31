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

// Build builds programs of this repository into a folder. args are arguments of go
// build, such as "slotbench/cmd/loadgen".
func Build(ctx context.Context, dir string, args ...string) error {
	_, err := Run(ctx, append([]string{"go", "build", "-o", dir + string(filepath.Separator)}, args...)...)
	return err
}

// faultVariables maps each fault that can be built into the server to the variable
// that turns it on.
var faultVariables = map[string]string{
	"lost-tail":   "slotbench/server/internal/migrate/ranges.plantedFault",
	"lost-writes": "slotbench/server/internal/migrate.plantedFault",
}

// PlantedServer returns the path of a reference server with a fault, or of the
// ordinary one if fault is "".
func PlantedServer(ctx context.Context, fault string) (string, error) {
	if fault == "" {
		return Program("server"), nil
	}
	if faultVariables[fault] == "" {
		return "", fmt.Errorf("-planted %s: want lost-tail or lost-writes: %w", fault, ErrUsage)
	}
	return filepath.Join(Folder(), "server"), Build(ctx, Folder(), "-ldflags", "-X "+faultVariables[fault]+"="+fault, "slotbench/cmd/server")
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

// Server returns the command line of a product's server. A name that is not in
// Products is treated as a command line. Server returns nil if the product is not
// installed.
func Server(name string) []string {
	switch name {
	case "redis7":
		return Find("redis-server")
	case "redis8":
		return Find("redis8-server")
	case "valkey":
		return Find("valkey-server")
	case Reference:
		return []string{Program("server")}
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
