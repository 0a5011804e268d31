package rebalance

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Window is a time of day during which slots may move, on certain days of the
// week and in a given time zone.
type Window struct {
	days       [7]bool // the days on which the window begins, by time.Weekday
	begin, end clock
	zone       *time.Location
	text       string
}

// clock is a time of day, from 00:00 to 24:00.
type clock struct{ hour, minute int }

func (c clock) minutes() int { return 60*c.hour + c.minute }

// String returns the window as the user wrote it.
func (w Window) String() string { return w.text }

// length returns the wall-clock length of the window. The elapsed time can
// differ on days when daylight saving time begins or ends.
func (w Window) length() time.Duration {
	minutes := w.end.minutes() - w.begin.minutes()
	if minutes <= 0 {
		minutes += 24 * 60
	}
	return time.Duration(minutes) * time.Minute
}

// Span is one occurrence of a window.
type Span struct{ Begin, End time.Time }

// errWindow is the error for a malformed window.
var errWindow = errors.New("want [DAYS] HH:MM-HH:MM [ZONE], such as 'Mon-Fri 02:00-05:00 Europe/Berlin' or 'Sat,Sun 22:00-06:00'")

// ParseWindow parses a window such as "Mon-Fri 02:00-05:00 Europe/Berlin". Days
// are three-letter names, and may form lists and ranges; the default is every
// day. If text has no time zone, the argument local is used. If the end is not
// after the start, the window ends on the next day.
func ParseWindow(text string, local *time.Location) (Window, error) {
	w := Window{zone: local, text: strings.Join(strings.Fields(text), " ")}
	fields := strings.Fields(text)
	if len(fields) > 0 && !strings.Contains(fields[0], ":") {
		if err := w.parseDays(fields[0]); err != nil {
			return w, fmt.Errorf("window %q: %w", text, err)
		}
		fields = fields[1:]
	} else {
		w.days = [7]bool{true, true, true, true, true, true, true}
	}
	if len(fields) == 0 || len(fields) > 2 {
		return w, fmt.Errorf("window %q: %w", text, errWindow)
	}
	begin, end, _ := strings.Cut(fields[0], "-")
	var beginOK, endOK bool
	w.begin, beginOK = parseClock(begin)
	w.end, endOK = parseClock(end)
	if !beginOK || !endOK {
		return w, fmt.Errorf("window %q: %w", text, errWindow)
	}
	if w.begin.hour == 24 {
		return w, fmt.Errorf("window %q: begins at 24:00; write 00:00 of the next day", text)
	}
	if len(fields) == 2 {
		zone, err := time.LoadLocation(fields[1])
		if err != nil {
			return w, fmt.Errorf("window %q: time zone %q is not known: want a name such as Europe/Berlin or UTC", text, fields[1])
		}
		w.zone = zone
	}
	return w, nil
}

var dayNames = []string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}

func parseDay(text string) (int, error) {
	for day, name := range dayNames {
		if strings.EqualFold(text, name) {
			return day, nil
		}
	}
	return 0, fmt.Errorf("day %q: want Mon, Tue, Wed, Thu, Fri, Sat or Sun", text)
}

func (w *Window) parseDays(text string) error {
	for part := range strings.SplitSeq(text, ",") {
		from, to, isRange := strings.Cut(part, "-")
		first, err := parseDay(from)
		if err != nil {
			return err
		}
		last := first
		if isRange {
			if last, err = parseDay(to); err != nil {
				return err
			}
		}
		for day := first; ; day = (day + 1) % 7 {
			w.days[day] = true
			if day == last {
				break
			}
		}
	}
	return nil
}

// parseClock parses H:MM or HH:MM.
func parseClock(text string) (c clock, ok bool) {
	hour, minute, _ := strings.Cut(text, ":")
	h, errHour := strconv.ParseUint(hour, 10, 8)
	m, errMinute := strconv.ParseUint(minute, 10, 8)
	c = clock{int(h), int(m)}
	return c, errHour == nil && errMinute == nil && len(hour) <= 2 && len(minute) == 2 && m < 60 && c.minutes() <= 24*60
}

// maxIdleDays is the number of days that Window.Next searches for the start of a
// window.
const maxIdleDays = 15

// Next returns the first span of the window that ends after t. If the span has
// begun before t, its Begin is t. Next returns false if no window begins within
// two weeks.
func (w Window) Next(t time.Time) (Span, bool) {
	local := t.In(w.zone)
	for ahead := -2; ahead < maxIdleDays; ahead++ {
		day := time.Date(local.Year(), local.Month(), local.Day()+ahead, 12, 0, 0, 0, time.UTC) // noon in UTC, so that a daylight saving transition cannot change the date
		if !w.days[day.Weekday()] {
			continue
		}
		endDay := day
		if w.end.minutes() <= w.begin.minutes() {
			endDay = day.AddDate(0, 0, 1)
		}
		span := Span{instant(day, w.begin, w.zone), instant(endDay, w.end, w.zone)}
		if span.Begin.Before(t) {
			span.Begin = local // in the zone of the window, like End
		}
		if span.End.After(span.Begin) {
			return span, true
		}
	}
	return Span{}, false
}

// instant returns the moment at which clocks in zone show c on the given day.
// When daylight saving time ends, c may occur twice; instant then returns the
// first occurrence. When it begins, c may be skipped; instant then returns the
// moment of the transition.
func instant(day time.Time, c clock, zone *time.Location) time.Time {
	wall := time.Date(day.Year(), day.Month(), day.Day(), c.hour, c.minute, 0, 0, time.UTC)
	_, before := wall.Add(-24 * time.Hour).In(zone).Zone()
	_, after := wall.Add(24 * time.Hour).In(zone).Zone()
	shows := func(offset int) (time.Time, bool) {
		at := wall.Add(-time.Duration(offset) * time.Second).In(zone)
		_, actual := at.Zone()
		return at, actual == offset
	}
	early, earlyOK := shows(max(before, after))
	late, lateOK := shows(min(before, after))
	switch {
	case earlyOK:
		return early
	case lateOK:
		return late
	}
	change, _ := late.ZoneBounds() // late was computed with the old offset, so it lies after the transition
	return change
}
