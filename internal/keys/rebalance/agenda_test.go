package rebalance

import (
	"strings"
	"testing"
	"time"
)

// TestAgenda sets the clock to the start of each span in turn. It checks that
// every window occurs once, at the right local time in its time zone. In
// Berlin, daylight saving time in 2027 begins on March 28 at 02:00, and ends on
// October 31 at 03:00.
func TestAgenda(t *testing.T) {
	for _, test := range []struct {
		windows, from string
		every         time.Duration
		want          string
	}{
		{"Sat,Sun 02:00-05:00 Europe/Berlin", "2027-03-26T12:00:00Z", 4 * time.Hour, "27T01:00+3h0m0s 28T01:00+2h0m0s 03T00:00+3h0m0s"},
		{"Sat,Sun 02:00-05:00 Europe/Berlin", "2027-10-29T12:00:00Z", 4 * time.Hour, "30T00:00+3h0m0s 31T00:00+4h0m0s 06T01:00+3h0m0s"},
		{"Fri 23:00-01:30 America/New_York", "2027-01-01T12:00:00Z", time.Hour, "02T04:00+2h30m0s 02T05:00+1h30m0s 02T06:00+30m0s"},
		{"Mon 00:00-02:00 Asia/Kolkata", "2027-01-02T12:00:00Z", 24 * time.Hour, "03T18:30+2h0m0s 10T18:30+2h0m0s 17T18:30+2h0m0s"},
		{"03:00-03:30;22:00-22:20", "2027-01-02T03:29:30Z", time.Hour, "02T22:00+20m0s 03T03:00+30m0s 03T22:00+20m0s"},
		{"", "2027-01-02T03:00:00Z", 10 * time.Minute, "02T03:00 02T03:10 02T03:20"},
	} {
		a := Agenda{Every: test.every}
		for text := range strings.SplitSeq(test.windows, ";") {
			if text != "" {
				a.Windows = append(a.Windows, window(t, text))
			}
		}
		now, last := at(t, test.from), time.Time{}
		var got []string
		for range 3 {
			span, err := a.Next(now, last)
			if err != nil {
				t.Fatal(err)
			}
			now, last = span.Begin, span.Begin
			text := now.UTC().Format("02T15:04")
			if !span.End.IsZero() {
				text += "+" + span.End.Sub(span.Begin).String()
			}
			got = append(got, text)
		}
		if text := strings.Join(got, " "); text != test.want {
			t.Errorf("%q from %s: %s, want %s", test.windows, test.from, text, test.want)
		}
	}
}

func TestCondition(t *testing.T) {
	c, err := ParseCondition("max/mean > 1.15")
	if err != nil || c.Holds(1.15) || !c.Holds(1.16) || c.String() != "max/mean > 1.15" {
		t.Errorf("ParseCondition = %+v, %v; want a condition that holds only above 1.15", c, err)
	}
	for _, text := range []string{"", "1.15", "max/mean < 1.15", "max/mean > 0.5", "max/mean > 1.15 or so", "max/mean > x"} {
		if _, err := ParseCondition(text); err == nil {
			t.Errorf("ParseCondition accepted %q; want an error", text)
		}
	}
}
