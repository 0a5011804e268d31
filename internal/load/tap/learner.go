package tap

import (
	"cmp"
	"context"

	"slotbench/internal/load/traffic"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/resp"
)

// maxAsked is the number of commands that a Learner asks about. All modules of Redis Stack have fewer.
const maxAsked = 500

// Learner asks a server for the keys of the commands in its log that package keyspec lacks, once
// for each, and passes the answers to [keyspec.Learn]. It connects only then. It cannot ask ahead,
// because COMMAND lists a renamed command under its old name.
//
// After a refusal or a failure it asks no more. Whoever reads the log reports what stays unknown.
type Learner struct {
	Server redisclient.Options
	Found  []keyspec.Description

	conn   *resp.Conn
	asked  map[string]bool // as the log spells them
	failed bool
}

// See takes a line of the log. On return, keyspec knows its command if the server describes it.
func (l *Learner) See(ctx context.Context, line *traffic.MonitorLine) {
	name := line.Name()
	if c := keyspec.Find([][]byte{name}); c != nil && !c.Is(keyspec.Learned) {
		return
	}
	if l.failed || l.asked[string(name)] || len(l.asked) >= maxAsked {
		return
	}
	if l.asked == nil {
		l.asked = map[string]bool{}
	}
	l.asked[string(name)] = true
	l.failed = l.ask(ctx, string(name)) != nil
}

func (l *Learner) ask(ctx context.Context, name string) (err error) {
	if l.conn == nil {
		if l.conn, err = Dial(ctx, l.Server); err != nil {
			return err
		}
	}
	replies, err := l.conn.Exchange([]string{"COMMAND", "INFO", name})
	for _, row := range replies[0].Elems {
		found := keyspec.Describe(name, row)
		keyspec.Learn(found)
		l.Found = append(l.Found, found...)
	}
	return cmp.Or(err, replies[0].Err())
}

// Close closes the connection, if there is one.
func (l *Learner) Close() {
	if l.conn != nil {
		_ = l.conn.Close()
	}
}
