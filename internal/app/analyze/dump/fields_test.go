package dump

import (
	"bytes"
	"math"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestIsPlainSeesEveryByte(t *testing.T) {
	for length := 2; length <= 25; length++ {
		for at := 1; at < length; at++ {
			name := bytes.Repeat([]byte("k"), length)
			for c := range rune(256) {
				name[at] = byte(c)
				want := c >= ' ' && c <= '~' && !strings.ContainsRune(`",\`, c)
				if got := isPlain(name); got != want {
					t.Fatalf("isPlain(%q) = %v", name, got)
				}
			}
		}
	}
}

func TestNumbersOfEveryLength(t *testing.T) {
	for power := uint64(1); power <= 1e18; power *= 10 {
		for _, n := range []uint64{power - 1, power, power + 1, 1234567890123456789 / power, math.MaxUint64 / power} {
			if got := string(appendNumber([]byte("x"), n)); got != "x"+strconv.FormatUint(n, 10) {
				t.Errorf("%d: got %q", n, got)
			}
		}
	}
}

func TestCalendarAgreesWithPackageTime(t *testing.T) {
	const day, now = 24 * 3600_000, 1_798_743_336_789
	var c calendar
	for _, millis := range []int64{1, day - 1, day, now, now + 1, now + calendarDays*day, now, -1, math.MinInt64, math.MaxInt64} {
		want := time.UnixMilli(millis).UTC().Format(expiryLayout)
		if got := string(c.appendTime(nil, millis)); got != want {
			t.Errorf("%d: got %s, want %s", millis, got, want)
		}
	}
}
