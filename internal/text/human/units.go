// The functions in this file format numbers for people: counts, bytes, rates,
// durations, percentages and ratios. All reports and messages use them, so that
// equal figures look the same everywhere. JSON and CSV output contains
// unrounded numbers.

package human

import (
	"math"
	"slices"
	"strconv"
	"strings"
)

// None is shown in place of an unknown figure.
const None = "–"

// The numbers of significant digits. Durations have three, since histograms store
// no more.
const (
	timeDigits  = 3
	byteDigits  = 3
	rateDigits  = 4
	ratioDigits = 4
)

// integer permits the types that are used for counts.
type integer interface {
	~int | ~int32 | ~int64 | ~uint | ~uint32 | ~uint64
}

// Count returns n, unrounded, with commas as thousands separators.
func Count[T integer](n T) string {
	if n < 0 {
		return thousands(strconv.FormatInt(int64(n), 10))
	}
	return thousands(strconv.FormatUint(uint64(n), 10))
}

// MeanCount formats a count that may be a mean. Only a small one needs its fraction.
func MeanCount(mean float64) string {
	if mean >= 10 || mean == math.Trunc(mean) {
		return Count(int64(math.Round(mean)))
	}
	return Significant(mean, 2)
}

// Counted returns n followed by a noun, which gets a plural s unless n
// is 1: "1 key", "1,401 keys".
func Counted[T integer](n T, thing string) string {
	if n == 1 {
		return "1 " + thing
	}
	return Count(n) + " " + thing + "s"
}

// Significant returns x rounded to the given number of significant digits,
// without an exponent and with commas between thousands: 20008.1 with four
// digits is 20,010.
func Significant(x float64, digits int) string {
	if math.IsNaN(x) || math.IsInf(x, 0) {
		return None
	}
	decimals := decimalsFor(x, digits)
	if decimals < 0 {
		unit := math.Pow10(-decimals)
		x, decimals = math.Round(x/unit)*unit, 0
	}
	return thousands(strconv.FormatFloat(x, 'f', decimals, 64))
}

// Number returns a number without a unit, rounded to four digits.
func Number(x float64) string { return Significant(x, rateDigits) }

// decimalsFor returns the number of decimals that x has when rounded to the
// given number of significant digits. It is negative if digits before the
// decimal point are rounded too.
func decimalsFor(x float64, digits int) int {
	if x == 0 {
		return 0
	}
	// x must be rounded first: 9.996 with three digits is 10.0, which has one
	// decimal.
	text := strconv.FormatFloat(math.Abs(x), 'e', digits-1, 64)
	exponent, _ := strconv.Atoi(text[strings.IndexByte(text, 'e')+1:])
	return digits - 1 - exponent
}

// thousands inserts commas between the thousands of a decimal number.
func thousands(text string) string {
	whole, _, _ := strings.Cut(text, ".")
	signBytes := strings.Count(whole, "-")
	for at := len(whole) - 3; at > signBytes; at -= 3 {
		text = text[:at] + "," + text[at:]
	}
	return text
}

// step is a unit of a scale, such as kB. Its size field is measured in the next
// smaller unit: 1000 (bytes) for kB.
type step struct {
	name string
	size float64
	from float64 // threshold for switching to this unit, measured in the next smaller unit
}

var (
	durations = []step{{"ns", 1, 0}, {"µs", 1000, 1000}, {"ms", 1000, 1000}, {"s", 1000, 1000}, {"min", 60, 1000}, {"h", 60, 100}, {"d", 24, 100}}
	sizes     = []step{{"B", 1, 0}, {"kB", 1000, 1000}, {"MB", 1000, 1000}, {"GB", 1000, 1000}, {"TB", 1000, 1000}, {"PB", 1000, 1000}}
)

// scaled formats x with the largest unit for which x is big enough; see
// step.from.
func scaled(x float64, digits int, scale []step) string {
	if math.IsNaN(x) || math.IsInf(x, 0) {
		return None
	}
	unit := scale[0]
	for _, next := range scale[1:] {
		// Rounding may lead to the next unit: with three digits, 999.9
		// becomes 1000, which is shown as 1.00 of the next unit.
		if math.Abs(x) < next.from-next.from*0.5*math.Pow10(-digits) {
			break
		}
		x, unit = x/next.size, next
	}
	return Significant(x, digits) + " " + unit.name
}

// Micros formats a duration in microseconds with a suitable unit: "807 µs",
// "3.12 ms", "10.0 s", "25.0 min", "4.17 d".
func Micros(us float64) string {
	if us == 0 {
		return "0"
	}
	return scaled(us*1000, timeDigits, durations)
}

// Millis is like Micros but takes milliseconds.
func Millis(ms float64) string { return Micros(ms * 1e3) }

// Seconds is like Micros but takes seconds.
func Seconds(s float64) string { return Micros(s * 1e6) }

// Bytes returns a number of bytes with a decimal unit: "312 kB".
func Bytes[T integer | ~float64](n T) string {
	if x := math.Round(float64(n)); math.Abs(x) < sizes[1].from { // no fractions of a byte
		return strconv.FormatFloat(x, 'f', 0, 64) + " " + sizes[0].name
	}
	return scaled(float64(n), byteDigits, sizes)
}

// Rate returns a number of operations per second: "20,010/s".
func Rate(perSecond float64) string {
	if text := Number(perSecond); text != None {
		return text + "/s"
	}
	return None
}

// Ops is like Rate, but names the unit: "20,010 ops/s". It is for sentences; a table
// has the unit in its head, or uses Rate. A fraction has no zeros at its end: "500 ops/s".
func Ops(perSecond float64) string {
	text := Number(perSecond)
	if text == None {
		return None
	}
	if strings.Contains(text, ".") {
		text = strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
	}
	return text + " ops/s"
}

// Percent returns a share as a percentage, with two decimals below 1 %, one
// below 100 % and none above: "0.05 %", "33.0 %", "115 %".
func Percent(share float64) string {
	if math.IsNaN(share) || math.IsInf(share, 0) {
		return None
	}
	percent := 100 * share
	switch size := math.Abs(percent); {
	case size == 0:
		return "0 %"
	case size < 0.005:
		return "< 0.01 %"
	case size < 0.995:
		return strconv.FormatFloat(percent, 'f', 2, 64) + " %"
	case size < 99.95:
		return strconv.FormatFloat(percent, 'f', 1, 64) + " %"
	}
	return thousands(strconv.FormatFloat(percent, 'f', 0, 64)) + " %"
}

// minShown is the smallest share that Percent does not round to zero.
const minShown = 0.00005

// Change returns a relative change as a percentage with its sign: "+5.0 %",
// "−0.51 %". A change that rounds to zero is "0 %".
func Change(share float64) string {
	switch {
	case math.IsNaN(share), math.IsInf(share, 0):
		return None
	case math.Abs(share) < minShown:
		return "0 %"
	case share < 0:
		return "−" + Percent(-share)
	}
	return "+" + Percent(share)
}

// Ratio returns a ratio that readers compare with 1, such as the largest load
// over the mean. It has three decimals below 10, four digits below 1000, and no
// decimals above.
func Ratio(x float64) string {
	switch {
	case math.IsNaN(x), math.IsInf(x, 0):
		return None
	case x == 0:
		return "0"
	case math.Abs(x) < 9.9995:
		return strconv.FormatFloat(x, 'f', 3, 64)
	case math.Abs(x) < 999.95:
		return Significant(x, ratioDigits)
	}
	return thousands(strconv.FormatFloat(x, 'f', 0, 64))
}

// Then returns the figures before and after a change, "5,461 → 5,361", or only
// one if both are the same.
func Then(before, after string) string {
	if before == after {
		return after
	}
	return before + " → " + after
}

// Optional formats a figure that may be missing.
func Optional[T any](x *T, format func(T) string) string {
	if x == nil {
		return None
	}
	return format(*x)
}

// IsUnit reports whether a word is a unit, which must stay on the same line as
// the number before it.
func IsUnit(word string) bool {
	word = strings.TrimRight(word, ".,;:)")
	isName := func(unit step) bool { return word == unit.name || word == unit.name+"/s" || word == unit.name+"/op" }
	return word == "%" || word == "ops/s" || slices.ContainsFunc(durations, isName) || slices.ContainsFunc(sizes, isName)
}
