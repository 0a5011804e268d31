package sides

import (
	"fmt"
	"os"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/app/keycopy"
	"slotbench/internal/base/unpack"
	"slotbench/internal/redis/endpoint"
	"slotbench/targets/redis"
)

// Source is where a copy gets its keys. Exactly one field is set.
type Source struct {
	URL      string         // of running servers
	paths    []string       // of files, folders or archives
	snapshot keycopy.Source // the values that earlier copies have replaced
}

// IsFile reports whether the source is a backup.
func (s Source) IsFile() bool { return len(s.paths) > 0 }

func (s Source) name() string { return strings.Join(s.paths, " ") }

// ParseSources is like ParseSource, but also takes the several files of one backup.
func ParseSources(texts []string) (Source, error) {
	if len(texts) == 1 {
		return ParseSource(texts[0])
	}
	for _, text := range texts {
		if _, err := os.Stat(text); err != nil && !unpack.Exists(text) {
			return Source{}, app.Usagef("copy wants a source and a target; several sources must be files, but there is no file %s",
				endpoint.Redacted(text))
		}
	}
	return Source{paths: texts}, nil
}

// ParseSource returns the source that a user has named: a file if there is one of
// that name, or else running servers.
func ParseSource(text string) (Source, error) {
	if _, err := os.Stat(text); err == nil || text == "-" || unpack.Exists(text) {
		return Source{paths: []string{text}}, nil
	}
	url := endpoint.AddScheme(text)
	if !redis.IsURL(url) {
		return Source{}, app.Usagef("source %s: want redis://host:port, an RDB file or an append-only file; there is no such file",
			endpoint.Redacted(url))
	}
	if err := checkURL(url); err != nil {
		return Source{}, app.Usagef("source %s", strings.TrimPrefix(err.Error(), "target "))
	}
	return Source{URL: url}, nil
}

// Replaced returns the values that earlier copies have kept in a folder before they
// replaced them, and the address of the target that had them.
func Replaced(dir string) (_ Source, target string, err error) {
	snapshot, addrs, err := keycopy.Snapshot(dir)
	if err != nil {
		return Source{}, "", app.Usagef("--undo: %w", err)
	}
	return Source{snapshot: snapshot}, addrs[0], nil
}

// ParseTarget returns the URL of the target that a user has named.
func ParseTarget(text string) (url string, err error) {
	url = endpoint.AddScheme(text)
	if !redis.IsURL(url) {
		return "", app.Usagef("target %s: want a running server or cluster, such as redis://host:port", endpoint.Redacted(url))
	}
	if err := checkURL(url); err != nil {
		return "", app.Usage(err)
	}
	return url, nil
}

// checkURL returns an error if the URL of a side is invalid, or names a database
// that a copy does not handle.
func checkURL(url string) error {
	if u, err := endpoint.Parse(url); err == nil && u.DB != 0 {
		return fmt.Errorf("target URL: database %d: copy supports only database 0", u.DB)
	}
	return redis.CheckURL(url)
}
