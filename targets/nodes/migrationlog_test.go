package nodes

import (
	"fmt"
	"strconv"
	"testing"
	"time"
)

func TestLogCorrectsTheNodesClock(t *testing.T) {
	const valkey, redis = 0, 1
	origin := time.Unix(1e9, 0)
	clock := nodeClock{now: origin.Add(time.Minute), ahead: -7*time.Minute + 250*time.Millisecond, margin: 2 * time.Millisecond}
	for _, c := range []struct {
		product         int
		at, state, want string
	}{
		{redis, "to", "completed", "9.998 to 10.003, 14.498 to 14.503, moved true"},
		{redis, "to", "canceled", "9.998 to 10.003, 14.498 to 14.503, moved false"},
		{redis, "to", "failed", "9.998 to 10.003, running"},
		{redis, "from", "failed", ""},
		{valkey, "to", "success", "9.748 to 10.752, 13.748 to 14.752, moved true"},
		{valkey, "to", "failed", "9.748 to 10.752, 13.748 to 14.752, moved false"},
		{valkey, "from", "snapshotting", "9.748 to 10.752, running"},
	} {
		f := migrationFields[c.product]
		stamp := func(after time.Duration) string {
			return strconv.FormatInt(origin.Add(after+clock.ahead).UnixNano()/int64(f.timeUnit), 10)
		}
		task := map[string]string{
			f.slots: "0-9", f.from: "from", f.to: "to", "state": c.state,
			"create_time": stamp(10 * time.Second), f.endTime: stamp(14500 * time.Millisecond),
		}
		log, err := f.log([]map[string]string{task}, c.at, clock)
		text := func(m Moment) string {
			return fmt.Sprintf("%.3f to %.3f", m.Earliest.Sub(origin).Seconds(), m.Latest.Sub(origin).Seconds())
		}
		got := ""
		if len(log) > 0 && log[0].Running() {
			got = text(log[0].Began) + ", running"
		} else if len(log) > 0 {
			got = fmt.Sprintf("%s, %s, moved %t", text(log[0].Began), text(log[0].Ended), log[0].Moved)
		}
		if got != c.want || err != nil {
			t.Errorf("%s at %q: got %q, %v; want %q", c.state, c.at, got, err, c.want)
		}
		delete(task, "create_time")
		if _, err := f.log([]map[string]string{task}, c.at, clock); err == nil && c.want != "" {
			t.Errorf("%s: a task without a start was accepted", c.state)
		}
	}
}
