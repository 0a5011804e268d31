package transfer

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"slotbench/targets/nodes"
)

// knownAs returns the names by which the log of a copy identifies the source or
// target. For a file these are its names, otherwise the addresses of all nodes.
// The addresses include replicas, since a replica may be the primary in the
// next run.
func knownAs(ctx context.Context, side Source) []string {
	names := side.Names()
	source, isRunning := side.(running)
	if !isRunning {
		return names
	}
	add := func(addr string) {
		if !slices.Contains(names, addr) {
			names = append(names, addr)
		}
	}
	for i := range source.nodes.List() {
		if source.nodes.Access().Cluster {
			view, err := source.nodes.View(ctx, i)
			if err != nil {
				continue
			}
			for _, node := range view.Servers() {
				add(node.Addr())
			}
			for _, p := range view.Failed {
				add(p.Addr())
			}
			break
		}
		if info, err := source.nodes.Info(ctx, i); err == nil {
			for _, r := range info.Replicas() {
				add(r.Addr())
			}
		}
	}
	return names
}

// FindLog returns the path of the newest log of copies between two sides, among
// the files that match a pattern. It also finds the log if other nodes are the
// primaries now. It returns "" if there is no such log.
func FindLog(ctx context.Context, pattern string, from Source, to *nodes.Nodes) (string, error) {
	paths, err := filepath.Glob(pattern)
	if err != nil || len(paths) == 0 {
		return "", err
	}
	source, target := knownAs(ctx, from), knownAs(ctx, Running(to))
	found, newest := "", time.Time{}
	for _, path := range paths {
		begin, err := lastBegin(path)
		if err != nil || begin == nil || !isOf(begin, source, target) {
			continue // a file that cannot be read is not the log of this copy
		}
		if info, err := os.Stat(path); err == nil && info.ModTime().After(newest) {
			found, newest = path, info.ModTime()
		}
	}
	return found, nil
}

// lastBegin returns the last line with EventBegin in a log. It parses no other
// lines.
func lastBegin(path string) (last *LogLine, err error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	lines.Buffer(make([]byte, 1<<16), math.MaxInt)
	for lines.Scan() {
		if bytes.HasPrefix(lines.Bytes(), []byte(`{"event":"begin"`)) {
			var l LogLine
			if json.Unmarshal(lines.Bytes(), &l) == nil {
				last = &l
			}
		}
	}
	return last, lines.Err()
}
