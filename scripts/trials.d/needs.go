package main

import (
	"cmp"
	"os"
	"runtime"

	"slotbench/scripts/trials.d/trial"
)

// need is something without which a trial cannot run.
type need struct {
	what   string
	remedy string
	isMet  func() bool
}

// program is the need for a program, which trial.Find looks for.
func program(name, remedy string) need {
	return need{name, remedy, func() bool { return trial.Find(name) != nil }}
}

const (
	peers      = "run scripts/peers"
	condaForge = "install it from conda-forge"
)

var (
	redis          = program("redis-server", peers)
	redisCLI       = program("redis-cli", peers)
	redisBenchmark = program("redis-benchmark", peers)
	valkey         = program("valkey-server", "run scripts/peers with micromamba on PATH")
	taskset        = program("taskset", "install util-linux")
	npm            = program("npm", "install Node.js 26")
	actionlint     = program("actionlint", condaForge)
	compose        = program("docker-compose", condaForge)
	kubectl        = program("kubectl-convert", "install kubernetes-client from conda-forge")

	chromium = need{"Chromium", "install it, or set CHROMIUM", func() bool {
		return trial.Installed(cmp.Or(os.Getenv("CHROMIUM"), "/usr/bin/chromium")) != nil
	}}
	linux   = need{"Linux", "use a Linux machine", func() bool { return runtime.GOOS == "linux" }}
	twoCPUs = need{"two CPUs", "use a larger machine", func() bool { return runtime.NumCPU() >= 2 }}
)

// lacks returns what a trial needs and how to get it, or "" if it can run.
func (e entry) lacks() string {
	for _, n := range e.needs {
		if !n.isMet() {
			return "needs " + n.what + ": " + n.remedy
		}
	}
	return ""
}
