// A log belongs to one source and one set of filters, and only such a copy updates the keys in
// it. Unless the user names the log, an equal checksum or an equal id must show that the source
// is the same. Any other copy gets a log of its own, to which those keys are the target's.

package keycopy

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"slotbench/internal/keys/backupfiles"
	"slotbench/targets/admin"
)

// logHead is what a log says about its copies, apart from their keys.
type logHead struct {
	begin   *LogLine // first line of the latest run; nil if there is none
	newest  *LogLine // the same, but not counting runs that have only added keys from an older save
	filters []string // more than one only in a log of an earlier release; none in one of schema 1

	source, target *Lineage // from the last EventOrigins
}

// line reads the next line of the log.
func (h *logHead) line(l *LogLine) {
	switch l.Event {
	case EventBegin:
		h.begin = l
		if !l.Older || h.newest == nil {
			h.newest = l
		}
		if l.hasFilters() && !slices.Contains(h.filters, l.Filters) {
			h.filters = append(h.filters, l.Filters)
		}
	case EventOrigins:
		h.source = l.OfSource
		h.target = l.OfTarget
	}
}

// takesFilters reports whether a run with some filters may continue the log.
func (h *logHead) takesFilters(filters string) bool {
	return h.filters == nil || slices.Contains(h.filters, filters)
}

// isOf reports whether a fact shows the log to be of a source: of a backup if that is
// not nil, and otherwise of running servers with some ids.
func (h *logHead) isOf(backup *backupfiles.Provenance, ids []string) bool {
	switch logged := h.newest.Backup; {
	case backup != nil && logged != nil:
		return backup.RelationTo(logged).Same
	case backup == nil && logged == nil && h.source != nil:
		return overlap(ids, idsOf(h.source.Origins))
	}
	return false
}

// relationOf compares a backup with the newest source in the log. Running servers count
// as saved at the time when their copy began.
func (h *logHead) relationOf(backup *backupfiles.Provenance) backupfiles.Relation {
	if backup == nil || h.newest == nil {
		return backupfiles.Relation{}
	}
	if h.newest.Backup != nil {
		return backup.RelationTo(h.newest.Backup)
	}
	began, err := time.Parse(time.RFC3339, h.newest.Time)
	if err != nil || h.source == nil || len(h.source.Origins) == 0 { // an old log that knows a backup only by its name
		return backupfiles.Relation{}
	}
	servers := new(backupfiles.Provenance)
	for range h.source.Origins {
		servers.Saves = append(servers.Saves, backupfiles.SaveFacts{SavedUnix: began.Unix()})
	}
	return backup.RelationTo(servers)
}

// sourceName returns the source in the first line of a run, for a message.
func (l *LogLine) sourceName() string {
	if l.Backup != nil {
		return l.Backup.Name()
	}
	return strings.Join(l.Source, ", ")
}

// foundLog is the log of earlier copies to the target.
type foundLog struct {
	logHead
	path     string
	modified time.Time
}

const logSuffix = ".jsonl"

// findLogs returns the logs of copies to a target in a folder, the latest first. It finds
// them even if different nodes are the primaries now.
func findLogs(folder string, target []string) (found []foundLog) {
	entries, _ := os.ReadDir(folder) // opening the log reports a folder that is of no use
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), "copy-") || filepath.Ext(entry.Name()) != logSuffix {
			continue
		}
		path := filepath.Join(folder, entry.Name())
		head, err := readHead(path)
		if err != nil || head.begin == nil || !overlap(head.begin.Target, target) {
			continue // a file that cannot be read is not the log of this copy
		}
		if info, err := os.Stat(path); err == nil {
			found = append(found, foundLog{logHead: head, path: path, modified: info.ModTime()})
		}
	}
	slices.SortStableFunc(found, func(a, b foundLog) int { return b.modified.Compare(a.modified) })
	return found
}

// readHead returns the head of a log. It parses no line that has keys.
func readHead(path string) (head logHead, err error) {
	file, err := os.Open(path)
	if err != nil {
		return head, err
	}
	defer file.Close()
	lines := bufio.NewScanner(file)
	lines.Buffer(make([]byte, 1<<16), math.MaxInt)
	for lines.Scan() {
		text := lines.Bytes()
		if bytes.HasPrefix(text, []byte(admin.LogBeginning)) || bytes.HasPrefix(text, []byte(originsPrefix)) {
			var l LogLine
			if json.Unmarshal(text, &l) == nil {
				head.line(&l)
			}
		}
	}
	return head, lines.Err()
}

// chooseLog sets c.Log to the log of the source, or else to a free name like the usual one.
// It reports whether that log is new.
func (c *copying) chooseLog(ctx context.Context, now *LogLine) (isNew bool, err error) {
	ids, err := c.sourceIDs(ctx)
	if err != nil {
		return false, err
	}
	logs := findLogs(filepath.Dir(c.DefaultLog), now.Target)
	logs = slices.DeleteFunc(logs, func(l foundLog) bool { return !l.takesFilters(now.Filters) })
	own := slices.IndexFunc(logs, func(l foundLog) bool { return l.isOf(now.Backup, ids) })
	if own >= 0 {
		c.Log = logs[own].path
		logs = slices.Delete(logs, own, own+1)
	} else {
		c.Log = freeLogName(c.DefaultLog)
	}
	c.otherLogs = logs
	return own < 0, nil
}

// freeLogName returns a path like the usual one at which no file has any content.
func freeLogName(usual string) string {
	path := usual
	for n := 2; ; n++ {
		if info, err := os.Stat(path); err != nil || info.Size() == 0 { // opening it reports any error
			return path
		}
		path = fmt.Sprintf("%s-%d%s", strings.TrimSuffix(usual, logSuffix), n, logSuffix)
	}
}

// sourceIDs returns the node, run and replication ids of a running source. They include the
// ids of a cluster's replicas and failed nodes, which may have been the primaries of an earlier copy.
func (c *copying) sourceIDs(ctx context.Context) ([]string, error) {
	if c.from == nil {
		return nil, nil
	}
	primaries, err := c.from.readPrimaries(ctx)
	if err != nil {
		return nil, err
	}
	ids := idsOf(originsOf(primaries))
	if !c.from.access.Cluster {
		return ids, nil
	}
	view, err := c.from.all.FirstView(ctx)
	if err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	for _, node := range view.Servers() {
		ids = append(ids, node.ID)
	}
	for _, node := range view.Failed {
		ids = append(ids, node.ID)
	}
	return ids, nil
}

// idsOf returns the node, run and replication ids that some servers report. It leaves out the
// former replication id, which a server also has if it was cloned from another one.
func idsOf(origins []Origin) (ids []string) {
	for _, o := range origins {
		ids = append(ids, o.ID, o.Run, o.History)
	}
	return slices.DeleteFunc(ids, func(id string) bool { return strings.Trim(id, "0") == "" })
}

// knownAs returns the names by which the log of a copy lists the source or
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
