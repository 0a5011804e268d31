package template

import (
	"time"

	"slotbench/internal/keys/keytoken"
)

// The dates that keytoken recognises. Each month has 31 days there.
const (
	firstYear     = 1900
	years         = 300
	monthsPerYear = 12
	daysPerMonth  = 31
)

// date is the number of a date, counted from the first.
type date uint64

func (d date) parts() (year, month, day uint64) {
	months := uint64(d) / daysPerMonth
	return firstYear + months/monthsPerYear, 1 + months%monthsPerYear, 1 + uint64(d)%daysPerMonth
}

// exists reports whether the calendar has the date.
func (d date) exists() bool {
	year, month, day := d.parts()
	return time.Date(int(year), time.Month(month), int(day), 0, 0, 0, 0, time.UTC).Day() == int(day)
}

// replaceDate overwrites a date such as 2026-01-31 or 20260131 with another.
func (a *Anonymizer) replaceDate(text []byte) {
	monthAt := 4
	if len(text) == keytoken.DateBytes {
		monthAt = 5
	}
	yearText, monthText, dayText := text[:4], text[monthAt:monthAt+2], text[len(text)-2:]
	months := (read(yearText, "dddd")-firstYear)*monthsPerYear + read(monthText, "dd") - 1
	old := date(months*daysPerMonth + read(dayText, "dd") - 1)
	next := date(a.dates.next(uint64(old)))
	for next.exists() != old.exists() {
		next = date(a.dates.next(uint64(next)))
	}
	year, month, day := next.parts()
	write(yearText, "dddd", year)
	write(monthText, "dd", month)
	write(dayText, "dd", day)
}
