package workloads

import (
	"embed"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"slotbench/internal/text/human"
)

//go:embed presets/*.yaml
var presetFiles embed.FS

// presetGroups holds the presets in the order in which they are listed, the
// default first.
var presetGroups = []struct {
	title string
	names []string
}{
	{"to begin with", []string{"mixed", "uniform"}},
	{"scenarios (synthetic)", []string{"e-commerce", "cart", "feed", "rate-limiter", "leaderboard", "session", "pubsub", "shop-visit"}},
	{"steps that depend on replies (synthetic)", []string{"lock", "queue", "cache-aside", "shop-checkout"}},
	{"bulk writes and a single slot", []string{"seed-write", "seed-slot"}},
	{"YCSB core, records as hashes", []string{"ycsb-a", "ycsb-b", "ycsb-c", "ycsb-d", "ycsb-e", "ycsb-f"}},
	{"YCSB core, records as strings", []string{"ycsb-a-strings", "ycsb-b-strings", "ycsb-c-strings"}},
	{"production caches and stores", []string{"meta-etc", "mixgraph", "cachelib-kvcache-reg"}},
	{"Twitter's cache clusters", []string{
		"twitter-12", "twitter-14", "twitter-15", "twitter-18", "twitter-22", "twitter-23", "twitter-37", "twitter-50", "twitter-52", "twitter-53",
	}},
	{"Redis benchmarks specification", []string{
		"redis-spec-sessions", "redis-spec-session-hash", "redis-spec-leaderboard", "redis-spec-rate-limiter", "redis-spec-feature-store",
		"redis-spec-set-ex", "redis-spec-cluster", "redis-spec-set-fixed-rate", "redis-spec-multi-tenant", "redis-spec-mget", "redis-spec-pubsub", "redis-spec-streams",
	}},
}

// presetNames holds the names of all presets.
var presetNames = func() (names []string) {
	for _, group := range presetGroups {
		names = append(names, group.names...)
	}
	return names
}()

// Default is the preset for runs that name none.
const Default = "mixed"

// Names returns the presets in the order in which they are listed, the default
// first.
func Names() []string { return append([]string{}, presetNames...) }

// Load returns the preset with the given name. If there is none, it reads the
// file with that path. If there is no such file either, the error lists the
// presets.
func Load(nameOrFile string) (*Spec, error) {
	file, data, err := Text(nameOrFile)
	if err != nil {
		return nil, err
	}
	return Parse(file, data)
}

// Text returns the content of a preset or a file, and the name that errors use
// for it.
func Text(nameOrFile string) (file string, data []byte, err error) {
	if slices.Contains(presetNames, nameOrFile) {
		file = "presets/" + nameOrFile + ".yaml"
		if data, err = presetFiles.ReadFile(file); err != nil {
			panic("workloads: a preset has no file: " + err.Error())
		}
		return file, data, nil
	}
	opened, err := os.Open(nameOrFile)
	if err != nil {
		if os.IsNotExist(err) && !strings.ContainsAny(nameOrFile, "./\\") {
			return "", nil, unknownPreset(nameOrFile)
		}
		return "", nil, fmt.Errorf("workload: %w", err)
	}
	defer opened.Close()
	if data, err = io.ReadAll(io.LimitReader(opened, MaxFileBytes+MaxNumberBytes+1)); err != nil {
		return "", nil, fmt.Errorf("workload: %w", err)
	}
	return nameOrFile, data, nil
}

func unknownPreset(name string) error {
	meant := ""
	if best := human.ClosestName(name, presetNames); best != "" {
		meant = fmt.Sprintf("did you mean %s? ", best)
	}
	return fmt.Errorf("workload %q: no preset of this name and no file; %spresets: %s", name, meant, strings.Join(presetNames, ", "))
}
