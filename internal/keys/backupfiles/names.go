package backupfiles

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"time"
)

var (
	timestamp = regexp.MustCompile(`(^|\D)(20\d\d)[-_/.]?(0[1-9]|1[0-2])[-_/.]?([0-3]\d)((?:[-_T ]?[0-2]\d(?:[-:_]?[0-5]\d){0,2})?)(\D|$)`)
	oldCopy   = regexp.MustCompile(`(\.rdb|\.aof)[-._](bak|old|orig|prev|backup|save|)$`)
	unixTime  = regexp.MustCompile(`\d{10,}`)
	word      = regexp.MustCompile(`[\pL\d]+`)
	token     = regexp.MustCompile(`\pL+|\d+`)
)

// naming is what the name of a save says.
type naming struct {
	name   string // for the user
	series string // without timestamps, and without a suffix such as .bak
	stamp  string // the last timestamp, beginning with YYYYMMDD; "": none
	words  []string
}

func namingOf(name string) naming {
	dated := unixTime.ReplaceAllStringFunc(withoutPacking(name), func(digits string) string {
		if seconds, _ := strconv.ParseInt(digits, 10, 64); len(digits) == 10 && digits[0] == '1' { // any other is no time
			return time.Unix(seconds, 0).UTC().Format(dayLayout + "150405")
		}
		return digits
	})
	series := oldCopy.ReplaceAllString(timestamp.ReplaceAllString(dated, "$1$6"), "$1")
	return naming{name: name, series: series, stamp: stampIn(dated), words: word.FindAllString(name, -1)}
}

func stampIn(name string) (stamp string) {
	for _, m := range timestamp.FindAllStringSubmatch(name, -1) {
		stamp = m[2] + m[3] + m[4] + m[5]
	}
	return stamp
}

func (n *naming) label() string { return n.name }

const (
	dayLayout  = "20060102"
	daySeconds = 24 * 3600
)

func (n *naming) day() string { return n.stamp[:min(len(n.stamp), len(dayLayout))] }

// folder returns the name without its last part.
func (n *naming) folder() string { return folderEnd.FindString(n.name) }

// contradictsDates reports whether the facts put two saves in another order than the dates in their names, or closer
// together than these allow. The dates are then something else, such as the numbers of customers.
func (s *Save) contradictsDates(other *Save) bool {
	if dayUnix(s.stamp) == 0 || dayUnix(other.stamp) == 0 {
		return false
	}
	order, _ := compareByFacts(s, other)
	return order*cmp.Compare(s.stamp, other.stamp) < 0 || s.isCloserThanDates(other)
}

// isCloserThanDates reports whether two saves were written closer together than the dates in their names allow.
func (s *Save) isCloserThanDates(other *Save) bool {
	own, others := dayUnix(s.stamp), dayUnix(other.stamp)
	timed := min(s.savedUnix(), other.savedUnix(), own, others) > 0
	return timed && secondsApart(s.savedUnix(), other.savedUnix()) < secondsApart(own, others)-daySeconds
}

// dayUnix returns the beginning of a stamp's day, or 0 if there is no such day.
func dayUnix(stamp string) int64 {
	day, err := time.Parse(dayLayout, stamp[:min(len(stamp), len(dayLayout))])
	if err != nil {
		return 0
	}
	return day.Unix()
}

// nearest returns the candidate whose name is most like a name, or nil if several are. Names are alike if they share a
// folder, and then words, as dump-7001.rdb and nodes-7001.conf do, or data/redis-0 and node-conf/redis-0.
func nearest[T any](name string, candidates []*T, nameOf func(*T) string) (best *T) {
	if len(candidates) == 1 {
		return candidates[0]
	}
	var highest []int
	for _, c := range candidates {
		own := nameOf(c)
		common := len(commonFolder([]string{name, own}))
		words := token.FindAllString(own[common:], -1)
		shared := filtered(token.FindAllString(name[common:], -1), func(word string) bool { return slices.Contains(words, word) })
		likeness := []int{common, len(shared)}
		if order := slices.Compare(likeness, highest); order > 0 {
			best, highest = c, likeness
		} else if order == 0 {
			best = nil
		}
	}
	return best
}
