package cli

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"slotbench/internal/text/human"
)

// wanted describes the values of pflag's own types, whose errors say less.
var wanted = map[string]string{
	"bool": "true or false", "duration": "a time with a unit, such as 500ms, 30s or 2h",
	"int": "a whole number", "int64": "a whole number", "intSlice": "whole numbers, separated by commas",
	"uint": "a whole number, 0 or more", "uint64": "a whole number, 0 or more", "uint16": "a number from 0 to 65535",
	"float64": "a number", "float64Slice": "numbers, separated by commas", "stringSlice": "values, separated by commas",
}

// flagsMeant leads from words that people guess to flags that no similar spelling would find.
var flagsMeant = map[string]string{
	"output": "out", "rate-reserve": "rate-headroom", "reserve": "headroom", "shards": "nodes", "slo": "gate",
}

// passwordFlags holds the flags with which other programs take a password.
var passwordFlags = []string{"a", "auth", "authenticate", "pass", "password"}

// FlagError words an error of pflag for users.
func FlagError(flags *pflag.FlagSet, err error) error {
	if unknown, ok := errors.AsType[*pflag.NotExistError](err); ok {
		name, _, _ := strings.Cut(cmp.Or(unknown.GetSpecifiedShortnames(), unknown.GetSpecifiedName()), "=")
		if format := formatFor(flags, "."+name); format != "" {
			return fmt.Errorf("unknown flag --%s: did you mean --format %s?", name, format)
		}
		if slices.Contains(passwordFlags, unknown.GetSpecifiedName()) && flags.Lookup(name) == nil && flags.Lookup("password-file") != nil {
			return errors.New("no flag takes a password, since other users could see it: " +
				"use --password-file, or REDISCLI_AUTH in the environment")
		}
		if meant := flags.Lookup(flagsMeant[name]); meant != nil && !meant.Hidden {
			return fmt.Errorf("unknown flag --%s: did you mean --%s?", name, meant.Name)
		}
		return human.SuggestFlag(flags, err)
	}
	invalid, ok := errors.AsType[*pflag.InvalidValueError](err)
	if !ok {
		return err
	}
	flag, cause := invalid.GetFlag(), invalid.Unwrap()
	if err := MissingDash(flags, flag, invalid.GetValue()); err != nil {
		return err
	}
	want, isPlain := wanted[flag.Value.Type()]
	refused := isPlain && isOfParser(cause)
	if flag.Value.Type() != "uint16" && (errors.Is(cause, strconv.ErrRange) || (refused && overflows(invalid.GetValue(), flag.Value.Type()))) {
		cause = errors.New("want a number with fewer digits")
	} else if refused {
		cause = errors.New("want " + want)
	}
	return fmt.Errorf("--%s %q: %w", flag.Name, invalid.GetValue(), cause)
}

// isOfParser reports whether an error comes from pflag or Go's library, and not from a check of
// ours. Neither pflag nor package time exports the type of its errors.
func isOfParser(err error) bool {
	return errors.As(err, new(*strconv.NumError)) || errors.As(err, new(*csv.ParseError)) ||
		strings.HasPrefix(err.Error(), "time: ") || strings.HasPrefix(err.Error(), "must be ")
}

// overflows reports whether a value is a number too large for a flag, which pflag does not tell.
func overflows(value, flagType string) bool {
	_, err := strconv.ParseInt(value, 0, 64)
	return strings.Contains(flagType, "int") && errors.Is(err, strconv.ErrRange)
}

// MissingDash returns an error if the value of a flag is the rest of a long name: pflag reads -pipeline as -p ipeline.
func MissingDash(flags *pflag.FlagSet, flag *pflag.Flag, value string) error {
	if name, _, _ := strings.Cut(flag.Shorthand+value, "="); flag.Shorthand != "" && flags.Lookup(name) != nil {
		return fmt.Errorf("unknown flag -%s: did you mean --%[1]s?", name)
	}
	return nil
}

// SeeHelp adds the help that lists all flags of a command to an error about one.
func SeeHelp(cmd *cobra.Command, fault error) error {
	help := cmp.Or(cmd.Flags().Lookup("help-all"), &pflag.Flag{Name: "help"}) // cobra's own commands have one help
	return fmt.Errorf("%w (see %s --%s)", fault, cmd.CommandPath(), help.Name)
}
