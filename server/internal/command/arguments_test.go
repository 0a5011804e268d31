package command

import "testing"

func TestParseBytes(t *testing.T) {
	for text, want := range map[string]int64{
		"0": 0, "1": 1, "5b": 5, "1k": 1000, "1kb": 1024, "2M": 2_000_000, "2mb": 2 << 20, "3g": 3_000_000_000, "1GB": 1 << 30,
		"": -1, "k": -1, "1x": -1, "-1": -1, "1.5mb": -1, "99999999999999999999": -1, "9223372036854775807gb": -1,
	} {
		got, err := ParseBytes(text)
		if err != nil {
			got = -1
		}
		if got != want {
			t.Errorf("ParseBytes(%q) = %d (%v), want %d", text, got, err, want)
		}
	}
}
