package server

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"slotbench/server/internal/command"
)

// parameter is a parameter of redis.conf, with functions that read and write it
// in a Config.
type parameter struct {
	name    string
	mutable bool // CONFIG SET may change it
	get     func(*Config) string
	set     func(*Config, string) error
	help    string

	low, high int64 // inclusive bounds of a numeric value; both 0: unbounded
}

// between returns a copy of the numeric parameter p with the given bounds.
func (p parameter) between(low, high int64) parameter {
	p.low, p.high = low, high
	return p
}

// outOfRange returns a message if the parameter's value in c is out of bounds,
// and otherwise "".
func (p parameter) outOfRange(c *Config) string {
	if p.low == p.high {
		return ""
	}
	if n, _ := strconv.ParseInt(p.get(c), 10, 64); n < p.low || n > p.high {
		return fmt.Sprintf("argument must be between %d and %d inclusive", p.low, p.high)
	}
	return ""
}

// custom returns a parameter with its own functions for reading and writing.
func custom(name string, mutable bool, get func(*Config) string, set func(*Config, string) error, help string) parameter {
	return parameter{name: name, mutable: mutable, get: get, set: set, help: help}
}

// fixed returns a parameter that accepts a single value, because this server
// supports no other. errText is the error message for other values.
func fixed(name string, mutable bool, value, errText, help string) parameter {
	set := func(_ *Config, v string) error {
		if v != value {
			return errors.New(errText)
		}
		return nil
	}
	return custom(name, mutable, func(*Config) string { return value }, set, help)
}

// typed returns a parameter for a field of Config. The parse function converts
// a string to the field's type.
func typed[T any](name string, mutable bool, field func(*Config) *T, parse func(string) (T, error), help string) parameter {
	set := func(c *Config, v string) error {
		parsed, err := parse(v)
		if err == nil {
			*field(c) = parsed
		}
		return err
	}
	return custom(name, mutable, func(c *Config) string { return fmt.Sprint(*field(c)) }, set, help)
}

// flag returns a parameter whose value is yes or no.
func flag(name string, mutable bool, field func(*Config) *bool, help string) parameter {
	get := func(c *Config) string {
		if *field(c) {
			return "yes"
		}
		return "no"
	}
	set := func(c *Config, v string) error {
		v = strings.ToLower(v)
		if v != "yes" && v != "no" {
			return errors.New("argument must be 'yes' or 'no'")
		}
		*field(c) = v == "yes"
		return nil
	}
	return custom(name, mutable, get, set, help)
}

// number returns a parameter whose value is an integer.
func number[N int | int64](name string, mutable bool, field func(*Config) *N, help string) parameter {
	return typed(name, mutable, field, func(v string) (N, error) {
		n, err := strconv.Atoi(v)
		if err != nil {
			return 0, errors.New("argument couldn't be parsed into an integer")
		}
		return N(n), nil
	}, help)
}

// size returns a parameter for a number of bytes, which may have a unit.
func size[N int | int64](name string, mutable bool, field func(*Config) *N, help string) parameter {
	return typed(name, mutable, field, func(v string) (N, error) {
		n, err := command.ParseBytes(v)
		return N(n), err
	}, help)
}

// text returns a parameter that accepts any string.
func text(name string, mutable bool, field func(*Config) *string, help string) parameter {
	return typed(name, mutable, field, func(v string) (string, error) { return v, nil }, help)
}

// checkedText returns a parameter that accepts the strings for which check
// returns nil.
func checkedText(name string, mutable bool, field func(*Config) *string, check func(string) error, help string) parameter {
	return typed(name, mutable, field, func(v string) (string, error) { return v, check(v) }, help)
}

// word returns a parameter whose value is one of the given words.
func word(name string, mutable bool, field func(*Config) *string, words []string, help string) parameter {
	return typed(name, mutable, field, func(v string) (string, error) { return findWord(v, words) }, help)
}

// findWord returns the element of words that equals v, ignoring case.
func findWord(v string, words []string) (string, error) {
	at := slices.IndexFunc(words, func(word string) bool { return strings.EqualFold(word, v) })
	if at < 0 {
		return "", errors.New("argument(s) must be one of the following: " + strings.Join(words, ", "))
	}
	return words[at], nil
}
