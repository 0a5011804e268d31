package human

import (
	"math"
	"strings"
	"testing"
)

func TestFormats(t *testing.T) {
	for _, c := range []struct{ got, want string }{
		{Significant(20008.1, 4), "20,010"},
		{Significant(1234567, 4), "1,235,000"},
		{Significant(9.996, 3), "10.0"},
		{Significant(0.012345, 3), "0.0123"},
		{Significant(0, 3), "0"},
		{Significant(-1234.5, 4), "-1,234"},
		{Significant(math.NaN(), 3), None},
		{Significant(math.Inf(1), 3), None},
		{Count(0), "0"},
		{Count(999), "999"},
		{Count(-1234567), "-1,234,567"},
		{Count(uint64(math.MaxUint64)), "18,446,744,073,709,551,615"},
		{Count(int64(math.MinInt64)), "-9,223,372,036,854,775,808"},
		{Counted(1, "key"), "1 key"},
		{Counted(0, "key"), "0 keys"},
		{Counted(uint64(1401), "key"), "1,401 keys"},
		{Micros(0), "0"},
		{Micros(0.131), "131 ns"},
		{Micros(188.94), "189 µs"},
		{Micros(999.4), "999 µs"},
		{Micros(999.6), "1.00 ms"},
		{Micros(908_123), "908 ms"},
		{Micros(12_345_678), "12.3 s"},
		{Millis(3.12), "3.12 ms"},
		{Seconds(10.002), "10.0 s"},
		{Seconds(600), "600 s"},
		{Seconds(1500), "25.0 min"},
		{Seconds(3600), "60.0 min"},
		{Seconds(4 * 3600), "4.00 h"},
		{Seconds(7 * 86400), "7.00 d"},
		{Bytes(312_400), "312 kB"},
		{Bytes(int64(61_200_000)), "61.2 MB"},
		{Bytes(0), "0 B"},
		{Bytes(12), "12 B"},
		{Bytes(999.7), "1.00 kB"},
		{Bytes(3.2e15), "3.20 PB"},
		{Bytes(5e18), "5,000 PB"},
		{Rate(40_074.2), "40,070/s"},
		{Rate(12.3456), "12.35/s"},
		{Ops(500), "500 ops/s"},
		{Ops(2.5), "2.5 ops/s"},
		{Ops(5000), "5,000 ops/s"},
		{Percent(0), "0 %"},
		{Percent(0.00001), "< 0.01 %"},
		{Percent(0.00048), "0.05 %"},
		{Percent(0.00999), "1.0 %"},
		{Percent(0.3299), "33.0 %"},
		{Percent(0.9999), "100 %"},
		{Percent(1), "100 %"},
		{Percent(math.NaN()), None},
		{Change(0.0499), "+5.0 %"},
		{Change(-0.0051), "−0.51 %"},
		{Change(0.00001), "0 %"},
		{Change(1.1455), "+115 %"},
		{Ratio(0), "0"},
		{Ratio(1.03112), "1.031"},
		{Ratio(9.99951), "10.00"},
		{Ratio(12.3456), "12.35"},
		{Ratio(16384), "16,384"},
		{Ratio(math.Inf(1)), None},
		{Then("5,461", "5,361"), "5,461 → 5,361"},
		{Then("5,461", "5,461"), "5,461"},
		{Optional(nil, Micros), None},
		{Optional(new(float64), Micros), "0"},
	} {
		if c.got != c.want {
			t.Errorf("%q, want %q", c.got, c.want)
		}
	}
}

func TestIsUnit(t *testing.T) {
	for word, want := range map[string]bool{"%": true, "%,": true, "ms);": true, "kB/s": true, "µs/op": true, "keys": false, "": false, "a": false} {
		if IsUnit(word) != want {
			t.Errorf("IsUnit(%q) = %v, want %v", word, !want, want)
		}
	}
}

// No number may cause a panic or an empty string.
func FuzzFormats(f *testing.F) {
	f.Add(0.0)
	f.Add(999.5)
	f.Add(-1e300)
	f.Add(math.Inf(-1))
	f.Add(math.NaN())
	f.Fuzz(func(t *testing.T, x float64) {
		for _, format := range []func(float64) string{Micros, Millis, Seconds, Bytes[float64], Rate, Percent, Change, Ratio} {
			text := format(x)
			if text == "" || strings.Contains(text, None) && text != None {
				t.Errorf("invalid output %q for %v", text, x)
			}
		}
	})
}
