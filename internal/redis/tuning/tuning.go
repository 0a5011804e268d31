// Package tuning lists the settings of a server that cost time or memory, and that are harmless
// to store, to share and to give to another server. It never asks for a path, an address or a
// secret, and passes on no value but numbers and known words.
//
// internal/app/run/recordedserver.go applies them, so that a local target resembles the recorded
// server. That target is also asked for its commands before any is sent.
package tuning

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"slotbench/internal/redis/product"
)

// Server describes a recorded server.
type Server struct {
	Product  string            `yaml:"product,omitempty" json:"product,omitempty"` // such as "valkey"; "": unknown
	Version  string            `yaml:"version,omitempty" json:"version,omitempty"`
	Settings map[string]string `yaml:"settings,omitempty" json:"settings,omitempty"`
}

// String returns the product and its version.
func (s *Server) String() string {
	return strings.TrimSpace(product.Named(s.Product).String() + " " + s.Version)
}

// The settings that suit only the original's amount of data, and only its machine.
const (
	MaxMemory = "maxmemory"
	IOThreads = "io-threads"
)

// defaults holds the settings, each with its defaults in the releases of Redis and Valkey.
var defaults = map[string][]string{
	"appendonly":                  {"no"},
	"appendfsync":                 {"everysec"},
	"no-appendfsync-on-rewrite":   {"no"},
	"auto-aof-rewrite-percentage": {"100"},
	"auto-aof-rewrite-min-size":   {"67108864"},
	"save":                        {"", "3600 1 300 100 60 10000"},
	"rdbcompression":              {"yes"},

	MaxMemory:                     {"0"},
	"maxmemory-policy":            {"noeviction"},
	"maxmemory-samples":           {"5"},
	"maxmemory-eviction-tenacity": {"10"},
	"lfu-log-factor":              {"10"},
	"lfu-decay-time":              {"1"},

	"hash-max-listpack-entries": {"128", "512"},
	"hash-max-listpack-value":   {"64"},
	"list-max-listpack-size":    {"-2"},
	"list-compress-depth":       {"0"},
	"set-max-intset-entries":    {"512"},
	"set-max-listpack-entries":  {"128"},
	"set-max-listpack-value":    {"64"},
	"zset-max-listpack-entries": {"128"},
	"zset-max-listpack-value":   {"64"},
	"stream-node-max-entries":   {"100"},
	"stream-node-max-bytes":     {"4096"},
	"hll-sparse-max-bytes":      {"3000"},

	"lazyfree-lazy-eviction":   {"no", "yes"},
	"lazyfree-lazy-expire":     {"no", "yes"},
	"lazyfree-lazy-server-del": {"no", "yes"},
	"lazyfree-lazy-user-del":   {"no", "yes"},
	"active-expire-effort":     {"1"},
	"activedefrag":             {"no"},
	"hz":                       {"10"},
	keyspaceEvents:             {""},
	IOThreads:                  {"1"},
}

const keyspaceEvents = "notify-keyspace-events"

var (
	plainValue   = regexp.MustCompile(`^(|yes|no|always|everysec|noeviction|(allkeys|volatile)-[a-z]{3,6}|-?\d{1,19}|\d+( \d+){1,31})$`)
	eventClasses = regexp.MustCompile(`^[A-Za-z$]{0,53}$`) // any set of them, since releases add classes
)

// Harmless reports whether a setting is listed, and has a value that it could have on a server.
func Harmless(name, value string) bool {
	if name == keyspaceEvents {
		return eventClasses.MatchString(value)
	}
	return defaults[name] != nil && plainValue.MatchString(value)
}

// Canonical returns the present name of a setting.
func Canonical(name string) string {
	return strings.Replace(strings.ToLower(name), "ziplist", "listpack", 1)
}

// Ask sends a command to a server, and returns the elements of its reply as lines.
type Ask func(args ...string) (reply string, err error)

// Read returns those of the listed settings that a server has.
func Read(ask Ask) (map[string]string, error) {
	settings := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(defaults)) {
		reply, err := ask("CONFIG", "GET", name)
		if old := strings.Replace(name, "listpack", "ziplist", 1); err == nil && reply == "" && old != name {
			reply, err = ask("CONFIG", "GET", old) // before Redis 7
		}
		if err != nil {
			return nil, err
		}
		if _, value, found := strings.Cut(reply, "\n"); found && Harmless(name, value) {
			settings[name] = value
		}
	}
	return settings, nil
}

// Describe returns the server with an INFO and with settings from Read. INFO shows the most
// important ones even where CONFIG is forbidden.
func Describe(info map[string]string, settings map[string]string) *Server {
	s := &Server{Settings: map[string]string{}}
	p, version := product.Identify(info)
	if version != "" {
		s.Product = p.Name
		s.Version = version
	}
	if p.OwnSettings { // the same names mean other things there
		return s
	}
	s.Settings[MaxMemory] = info["maxmemory"]
	s.Settings["maxmemory-policy"] = info["maxmemory_policy"]
	s.Settings["appendonly"] = map[string]string{"0": "no", "1": "yes"}[info["aof_enabled"]]
	maps.DeleteFunc(s.Settings, func(_, value string) bool { return value == "" })
	maps.Copy(s.Settings, settings)
	maps.DeleteFunc(s.Settings, func(name, value string) bool { return !Harmless(name, value) })
	return s
}

// Differing returns the names of the recorded settings that a target does not share, sorted.
// One that the target lacks counts only if somebody has changed it from its default.
func Differing(recorded, target map[string]string) (names []string) {
	for name, value := range recorded {
		own, has := target[name]
		if (has && own != value) || (!has && !slices.Contains(defaults[name], value)) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
