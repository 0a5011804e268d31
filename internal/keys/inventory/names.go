package inventory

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
	number    = regexp.MustCompile(`[0-9a-f]{40}|\d+`) // or the id of a node
	word      = regexp.MustCompile(`[\pL\d]+`)
	token     = regexp.MustCompile(`\pL+|\d+`)
)

// naming is what the name of a save says.
type naming struct {
	name    string // for the user
	series  string // without timestamps, and without a suffix such as .bak
	stamp   string // the last timestamp, beginning with YYYYMMDD; "": none
	shape   string // without the numbers
	numbers []uint64
	words   []string
}

func namingOf(name string) naming {
	plain := withoutPacking(name)
	n := naming{name: name, words: word.FindAllString(name, -1), stamp: stampIn(name), shape: number.ReplaceAllString(plain, "")}
	n.series = oldCopy.ReplaceAllString(timestamp.ReplaceAllString(plain, "$1$6"), "$1")
	for _, digits := range number.FindAllString(plain, -1) {
		value, _ := strconv.ParseUint(digits, 10, 64) // an id has no order
		n.numbers = append(n.numbers, value)
	}
	return n
}

func stampIn(name string) (stamp string) {
	for _, m := range timestamp.FindAllStringSubmatch(name, -1) {
		stamp = m[2] + m[3] + m[4] + m[5]
	}
	return stamp
}

func (n *naming) label() string { return n.name }

const dayLayout = "20060102"

func (n *naming) day() string { return n.stamp[:min(len(n.stamp), len(dayLayout))] }

// folder returns the name without its last part.
func (n *naming) folder() string { return folderEnd.FindString(n.name) }

// beliesDates reports whether the facts put two saves in another order than the dates in their names, or closer
// together than these allow. The dates are then something else, such as the numbers of customers.
func (s *Save) beliesDates(other *Save) bool {
	own, ownErr := time.Parse(dayLayout, s.day())
	others, othersErr := time.Parse(dayLayout, other.day())
	if ownErr != nil || othersErr != nil {
		return false
	}
	const daySeconds = 24 * 3600
	order, _ := compareByFacts(s, other)
	timed := min(s.savedUnix(), other.savedUnix()) > 0
	return order*cmp.Compare(s.stamp, other.stamp) < 0 ||
		(timed && secondsApart(s.savedUnix(), other.savedUnix()) < secondsApart(own.Unix(), others.Unix())-daySeconds)
}

// precedesByName reports whether the name of a later save differs only in digits, which agree with the times. Other
// digits than a timestamp may number servers, so they need the same keys, and more time than one backup takes.
func (s *Save) precedesByName(later *Save) bool {
	if s.shape != later.shape || s.beliesDates(later) {
		return false
	}
	if s.series == later.series {
		return s.stamp < later.stamp
	}
	return slices.Compare(s.numbers, later.numbers) < 0 && secondsApart(s.aboutUnix(), later.aboutUnix()) > sameBackupSeconds && s.sharesMostKeys(later)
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
