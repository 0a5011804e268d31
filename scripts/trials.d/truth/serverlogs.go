package truth

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

// logLine matches a line of a server's log:
//
//	pid:role 18 Dec 2026 15:13:30.123 * text
var logLine = regexp.MustCompile(`^\d+:\w (\d{2} \w{3} \d{4} \d{2}:\d{2}:\d{2}\.\d{3}) \S (.*)$`)

// logPatterns holds, for each stage of a failover, a pattern that matches the
// servers' log messages. judgeFailover uses the same names for the stages.
// The timestamp of a stage is that of its first matching line after the kill.
var logPatterns = map[string]*regexp.Regexp{
	"agreed":   regexp.MustCompile(`Marking node .* as failing|FAIL message received|^\+odown`),
	"election": regexp.MustCompile(`Starting a failover election|^\+try-failover`),
	"promoted": regexp.MustCompile(`Failover election won|^\+promoted-slave`),
	"switched": regexp.MustCompile(`^\+switch-master`),
	"serves":   regexp.MustCompile(`Cluster state changed: ok`),
}

// readLogs returns, for each stage, the timestamp of its first log line,
// ignoring lines older than the given instant.
func readLogs(dir string, after time.Time) (map[string]time.Time, error) {
	text, err := os.ReadFile(filepath.Join(dir, serverLog))
	if err != nil {
		return nil, err
	}
	found := map[string]time.Time{}
	for line := range strings.Lines(string(text)) {
		m := logLine.FindStringSubmatch(strings.TrimRight(line, "\r\n"))
		if m == nil {
			continue
		}
		at, err := time.ParseInLocation("02 Jan 2006 15:04:05.000", m[1], time.Local)
		if err != nil || at.Before(after.Truncate(time.Millisecond)) {
			continue
		}
		for name, pattern := range logPatterns {
			if first, known := found[name]; pattern.MatchString(m[2]) && (!known || at.Before(first)) {
				found[name] = at
			}
		}
	}
	if found["promoted"].IsZero() {
		return found, errors.New("the servers logged no promotion within the run")
	}
	return found, nil
}
