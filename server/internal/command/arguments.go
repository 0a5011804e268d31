package command

import (
	"errors"
	"math"
	"strconv"
	"strings"

	"slotbench/server/internal/command/handler"
)

// ParseBytes parses a size in the format of redis.conf, where 1k is 1000 and 1kb
// is 1024.
func ParseBytes(v string) (int64, error) {
	units := map[string]int64{
		"": 1, "b": 1, "k": 1000, "kb": 1 << 10, "m": 1000_000, "mb": 1 << 20, "g": 1000_000_000, "gb": 1 << 30,
	}
	digits := len(v) - len(strings.TrimLeft(v, "0123456789"))
	n, err := strconv.ParseInt(v[:digits], 10, 64)
	unit, ok := units[strings.ToLower(v[digits:])]
	if err != nil || !ok || n > math.MaxInt64/unit {
		return 0, errors.New("argument must be a memory value")
	}
	return n * unit, nil
}

// lowerName returns the name of a command or subcommand in lower case.
func lowerName(name []byte) string { return strings.ToLower(string(handler.Excerpt(name))) }
