package cli

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// registerShared adds more options than a short help lists.
func registerShared(f *pflag.FlagSet) {
	f.Int("hours", 8, "how long; the longer, the better the result, but also the more expensive it becomes for all who have to pay")
	f.String("format", "table", "`form` of the report: table, csv, or html with a picture")
	for i := range maxUngrouped {
		f.Int(fmt.Sprint("rare", i), 0, "seldom of use")
	}
}

// program returns a program whose commands share options. The command rest describes some in its own words.
func program(out *bytes.Buffer) *cobra.Command {
	run := func(*cobra.Command, []string) {}
	root := &cobra.Command{Use: "program", Short: "does things", Run: run}
	work := &cobra.Command{Use: "work", Long: "work works.\n\nIt has details.", Args: cobra.ExactArgs(1), Run: run}
	rest := &cobra.Command{Use: "rest", Short: "does nothing", Run: run}
	for _, cmd := range []*cobra.Command{root, work, rest} {
		registerShared(cmd.Flags())
	}
	rest.Flags().Lookup("format").Usage = "`form` of the report: table or json"
	rest.Flags().Lookup("rare1").Usage = "of great use here"
	SetDefault(rest.Flags(), "hours", "all day")
	Hide(rest.Flags(), "rare2")
	AddCommands(root, "By day", work, &cobra.Command{Use: "toil", Hidden: true, Run: run})
	AddCommands(root, "By night", rest)
	root.SetOut(out)
	AddHelp(root, Help{Shared: root.Flags(), Groups: []Group{{"Load", []string{"hours", "format", "elsewhere"}}}})
	return root
}

func TestShortHelp(t *testing.T) {
	for _, test := range []struct{ args, has, lacks string }{
		{"work --help", "Load:\n      --hours N            how long (default 8)\n", "rare"},
		{"work --help", "More: program work --help-all (16 more options and the details)", "It has details"},
		{"work --help-all", "seldom of use", "More:"},
		{"work --help-all", "It has details", "Load:"},
		{"rest --help", "table or json", "html"},
		{"rest --help", "how long (default: all day)", "default 8"},
		{"rest --help", "of great use here", "seldom"},
		{"rest --help-all", "--rare3", "--rare2"},
		{"--help", "\n  By day:              work\n  By night:            rest\n", "--hours"},
		{"--help-all", "\nBy night:\n  rest             does nothing\n", "toil"},
	} {
		var out bytes.Buffer
		root := program(&out)
		root.SetArgs(strings.Fields(test.args))
		if err := root.Execute(); err != nil {
			t.Fatal(test.args, err)
		}
		if text := out.String(); !strings.Contains(text, test.has) || strings.Contains(text, test.lacks) {
			t.Errorf("%q: want %q and not %q in\n%s", test.args, test.has, test.lacks, text)
		}
	}
}

func option(usage string) *pflag.Flag {
	f := pflag.NewFlagSet("", pflag.ContinueOnError)
	f.String("option", "", usage)
	return f.Lookup("option")
}

func TestChoicesAreCompleted(t *testing.T) {
	before := os.Args
	t.Cleanup(func() { os.Args = before })
	os.Args = []string{"program", cobra.ShellCompNoDescRequestCmd}
	for flag, want := range map[string]string{"--declared": "on\noff\n:0\n", "--described": ":0\n"} {
		root := &cobra.Command{Use: "program", Run: func(*cobra.Command, []string) {}}
		root.Flags().String("declared", "", "whether to do it")
		root.Flags().String("described", "", "how: slowly or quickly")
		SetChoices(root.Flags(), "declared", "on", "off")
		AddHelp(root, Help{})
		var out strings.Builder
		root.SetOut(&out)
		root.SetErr(io.Discard)
		root.SetArgs([]string{cobra.ShellCompNoDescRequestCmd, flag, ""})
		if err := root.Execute(); err != nil || out.String() != want {
			t.Errorf("%s is completed with %q, %v; want %q", flag, out.String(), err, want)
		}
	}
}

func FuzzDescription(f *testing.F) {
	f.Add("a rate (or 'none'), such as 1 or 2; off: never (default: 3)")
	f.Fuzz(func(t *testing.T, usage string) {
		if parts := SplitOutside(usage, "; "); strings.Join(parts, "; ") != usage {
			t.Errorf("the parts %q are not the whole of %q", parts, usage)
		}
		briefUsage(option(usage))
	})
}
