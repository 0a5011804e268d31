// Within one inventory, only a timestamp or a Unix time is a date (names.go). The path of a
// repeated copy may have a date in any usual form, so this file adds the other forms.

package backupfiles

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"slotbench/internal/base/lists"
)

const monthNames = "jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec"

// dateForms has the forms for each order of year, month and day. A path is read in each order.
var dateForms = sync.OnceValue(func() [dateOrders][]*regexp.Regexp {
	return [...][]*regexp.Regexp{formsOf("y-M-D"), formsOf("D-M-Y", "D-M-y"), formsOf("M-D-Y", "M-D-y")}
})

const dateOrders = 3

// formsOf compiles some forms, and those whose order is plain. A dash stands
// for any one separator, or for none, and a tilde for a separator that must be there.
func formsOf(ambiguous ...string) (forms []*regexp.Regexp) {
	for _, form := range append(ambiguous, "Y-M-D", "Y-N-D", "D-N-Y", "N-D-Y", "Y-wW", "Y-N", "Z~M") {
		var spellings []string
		for _, separator := range []string{"-", "_", `\.`, "/", " ", ""} {
			spellings = append(spellings, strings.NewReplacer("-", separator, "~", cmp.Or(separator, "-"),
				"Y", `(?P<year>20\d\d)`,
				"Z", `(?P<year>20[2-9]\d)`, // a lower number is more likely a port
				"y", `(?P<year>[23]\d)`,
				"M", `(?P<month>0[1-9]|1[0-2])`,
				"N", `(?P<month>`+monthNames+`)[a-z]*`,
				"D", `(?P<day>0[1-9]|[12]\d|3[01])`,
				"W", `(?P<week>[0-5]\d)`).Replace(form))
		}
		forms = append(forms, regexp.MustCompile(`(?i)^(?:`+strings.Join(spellings, "|")+`)`))
	}
	return forms
}

var (
	clock     = regexp.MustCompile(`^([-_T ./]?)([01]\d|2[0-3])[-:_./h]?([0-5]\d)(?:[-:_./m]?([0-5]\d))?`)
	ipAddress = regexp.MustCompile(`(?:^|\D)(\d{1,3}(?:(?:\.\d{1,3}){3}|(?:-\d{1,3}){3}|(?:_\d{1,3}){3}))(?:\D|$)`)
	laterYear = regexp.MustCompile(`^20\d\d(\D|$)`)
	// ElastiCache and MemoryDB append the shard's number to the name of a snapshot, which often ends with a date.
	shardNumber = regexp.MustCompile(`-00(0[1-9]|[1-9]\d)\.rdb$`)
)

// date is one in a path.
type date struct {
	stamp string // as in naming
	bytes int    // its length in the path
	bare  bool   // its day is a plain number, which may be something else
}

// suits reports whether a date can be one for a save. Many ids of six digits read as a
// date, so such a number must lie within a year of the save.
func (d date) suits(savedUnix int64) bool {
	if !d.bare || d.bytes != len("261231") || savedUnix == 0 {
		return true
	}
	day, _ := time.Parse(dayLayout, d.stamp)
	return secondsApart(day.Unix(), savedUnix) <= 366*daySeconds
}

// datedPath is a path with its dates, in each order of dateForms.
type datedPath struct {
	name     string
	readings [dateOrders]struct {
		series string // as in naming
		dates  []date // none if another order explains more of the path
	}
}

// datedPathOf finds the dates in the path of a save. savedUnix is 0 if its time is unknown.
func datedPathOf(path string, savedUnix int64) *datedPath {
	name := withoutPacking(path)
	p := &datedPath{name: name}
	shard := shardNumber.FindString(name)
	name = strings.TrimSuffix(name, shard)
	for order, forms := range dateForms() {
		r := &p.readings[order]
		var series []byte
		for at := 0; at < len(name); {
			if d := dateAt(name, at, forms, savedUnix); d.bytes > 0 {
				r.dates = append(r.dates, d)
				series = append(series, 0)
				at += d.bytes
			} else {
				series = append(series, name[at])
				at++
			}
		}
		r.series = oldCopy.ReplaceAllString(string(series), "$1") + shard
	}
	var dated [dateOrders]int
	for order, r := range p.readings {
		dated[order] = lists.SumOf(r.dates, func(d date) int { return d.bytes })
	}
	for order := range p.readings {
		if dated[order] < slices.Max(dated[:]) {
			p.readings[order].dates = nil
		}
	}
	return p
}

// dateAt returns the longest date that begins at a place in a name, or the zero date.
func dateAt(name string, at int, forms []*regexp.Regexp, savedUnix int64) (longest date) {
	if splitsNumber(name, at) {
		return date{}
	}
	rest := name[at:]
	if m := timestamp.FindStringSubmatch(rest); m != nil && m[1] == "" {
		day := m[2] + m[3] + m[4]
		longest = date{stamp: day + digitsOf(m[5]), bytes: len(m[0]) - len(m[6]), bare: strings.HasPrefix(rest, day)}
	}
	if digits := unixTime.FindString(rest); digits != "" && strings.HasPrefix(rest, digits) {
		if seconds, _ := strconv.ParseInt(digits, 10, 64); secondsApart(seconds, savedUnix) <= daySeconds {
			return date{stamp: time.Unix(seconds, 0).UTC().Format(dayLayout + "150405"), bytes: len(digits), bare: true}
		}
	}
	for _, form := range forms {
		for _, d := range datesIn(rest, form) {
			if end := at + d.bytes; d.bytes > longest.bytes && !splitsNumber(name, end) && !splitsAddress(name, at, end) && d.suits(savedUnix) {
				longest = d
			}
		}
	}
	return longest
}

// datesIn returns the date of some form with which a text begins: alone, and with the time that follows it.
func datesIn(text string, form *regexp.Regexp) []date {
	m := form.FindStringSubmatch(text)
	if m == nil {
		return nil
	}
	parts := map[string]int{"month": 1, "day": 1}
	for n, part := range form.SubexpNames() {
		if number, err := strconv.Atoi(m[n]); err == nil {
			parts[part] = number
		} else if part == "month" && m[n] != "" {
			parts[part] = 1 + slices.Index(strings.Split(monthNames, "|"), strings.ToLower(m[n]))
		}
	}
	const firstWeekDay = 4 // of January; it always lies in week 1
	if week, is := parts["week"]; is {
		parts["day"] = firstWeekDay + 7*(week-1)
	}
	day := time.Date(2000+parts["year"]%100, time.Month(parts["month"]), parts["day"], 0, 0, 0, 0, time.UTC)
	d := date{stamp: day.Format(dayLayout), bytes: len(m[0]), bare: digitsOf(m[0]) == m[0]}
	rest, short := text[d.bytes:], parts["year"] < 100
	if short && !d.bare && strings.HasPrefix(rest, m[0][2:3]) && laterYear.MatchString(rest[1:]) {
		return nil // as in shard-01-12-30-2026
	}
	t := clock.FindStringSubmatch(rest)
	if t == nil || (short && t[1] == "") { // or any number of ten digits might pass
		return []date{d}
	}
	return []date{d, {stamp: d.stamp + t[2] + t[3] + t[4], bytes: d.bytes + len(t[0]), bare: d.bare}}
}

func digitsOf(text string) string {
	return string(slices.DeleteFunc([]byte(text), func(b byte) bool { return !isDigit(b) }))
}

func isDigit(b byte) bool { return '0' <= b && b <= '9' }

func splitsNumber(name string, at int) bool {
	return at > 0 && at < len(name) && isDigit(name[at-1]) && isDigit(name[at])
}

// splitsAddress reports whether some bytes of a name hold only a part of what may be an IP address.
func splitsAddress(name string, from, to int) bool {
	return slices.ContainsFunc(ipAddress.FindAllStringSubmatchIndex(name, -1), func(m []int) bool {
		return from < m[3] && to > m[2] && (from > m[2] || to < m[3])
	})
}

// compareDates orders two paths that differ only in dates. ok is false if they differ in more, or if the facts about their
// saves contradict each reading of the dates. If the remaining readings disagree, the first path counts as the older one.
func compareDates(a, b *datedPath, ofA, ofB *Save) (order int, ok bool) {
	order = 1
	for n, own := range a.readings {
		other := b.readings[n]
		if own.series != other.series || len(own.dates) == 0 || len(own.dates) != len(other.dates) {
			continue
		}
		last := len(own.dates) - 1
		byName := cmp.Compare(own.dates[last].stamp, other.dates[last].stamp)
		byFacts, _ := compareByFacts(ofA, ofB)
		fits := slices.EqualFunc(own.dates, other.dates, func(x, y date) bool {
			return byFacts*cmp.Compare(x.stamp, y.stamp) >= 0 && !(x.bare && ofA.isCloserThan(ofB, x.stamp, y.stamp))
		})
		if fits && byName != 0 { // beside the same date, another number that looks like a date is none
			order, ok = min(order, byName), true
		}
	}
	return order, ok
}
