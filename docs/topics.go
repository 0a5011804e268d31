package docs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"slotbench/internal/base/lists"
	"slotbench/internal/text/cli"
	"slotbench/internal/text/human"
)

// subjects maps words that people ask for to the pages that explain them.
var subjects = map[string]string{
	"tutorial": "first-ten-minutes", "guide": "first-ten-minutes",
	"failover": "events", "kill": "events", "migration": "events",
	"exec": "experiments-in-steps", "steps": "experiments-in-steps", "kubectl": "experiments-in-steps",
	"reshard": "moving-slots", "resharding": "moving-slots",
	"verdict": "reading-results", "verdicts": "reading-results", "latency": "reading-results", "throughput": "reading-results",
	"slow": "why-is-it-slow", "slowlog": "why-is-it-slow", "stalls": "why-is-it-slow", "spikes": "why-is-it-slow",
	"csv": "sharing-results", "markdown": "sharing-results", "formats": "reports", "notices": "reports",
	"ci": "gates", "gate": "gates", "slo": "gates", "exit-codes": "gates",
	"tls": "connecting", "password": "connecting",
	"troubleshooting": "reading-results", "terms": "glossary", "nightly": "trends", "soak": "load-generation",
	"k6": "users-and-iterations", "locust": "users-and-iterations", "iterations": "users-and-iterations", "wait-time": "users-and-iterations",
	"pipeline": "users-and-iterations", "watch": "users-and-iterations", "shop-checkout": "users-and-iterations",
	"lock": "locks-and-queues", "queue": "locks-and-queues", "cache-aside": "locks-and-queues", "when": "locks-and-queues",
	"elasticache": "managed-services", "kubernetes": "managed-services", "acl": "managed-services",
}

// AddTopics adds a help topic for each page of the manual; "PROGRAM help TOPIC" prints
// it. usageError returns the error for an unknown topic.
func AddTopics(root *cobra.Command, usageError func(format string, args ...any) error) {
	for _, page := range Pages() {
		command := &cobra.Command{Use: page.Name, Short: page.Title}
		command.SetHelpFunc(func(command *cobra.Command, _ []string) {
			human.Page(command.OutOrStdout(), page.Terminal())
		})
		root.AddCommand(command)
	}
	root.SetHelpCommand(&cobra.Command{
		Use:   "help [COMMAND | TOPIC]",
		Short: "Print the help of a command, or a page of the manual",
		ValidArgsFunction: func(_ *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
			return completions(root, args, begun), cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(_ *cobra.Command, args []string) error {
			command, rest := root, args
			for len(rest) > 0 {
				next := cmp.Or(child(command, rest[0]), child(command, subjects[rest[0]]))
				if next == nil {
					return usageError("no command or help topic %q%s (%s help lists them)",
						rest[0], cmp.Or(human.SuggestCommand(closest(command, rest[0])), mentions(rest[0])), root.CommandPath())
				}
				command, rest = next, rest[1:]
			}
			if len(args) == 0 {
				human.Page(root.OutOrStdout(), contents(root))
				return nil
			}
			command.InitDefaultHelpFlag()
			return command.Help()
		},
	})
}

// completions returns the commands and topics that may follow "help" and args, and
// whose names start with begun.
func completions(root *cobra.Command, args []string, begun string) (names []string) {
	parent := root
	for _, arg := range args {
		if parent = child(parent, arg); parent == nil {
			return nil
		}
	}
	for _, command := range parent.Commands() {
		if (command.IsAvailableCommand() || command.IsAdditionalHelpTopicCommand()) && strings.HasPrefix(command.Name(), begun) {
			names = append(names, command.Name())
		}
	}
	return names
}

// contents lists the commands and the pages of the manual.
func contents(root *cobra.Command) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s help NAME prints the help of a command or a page of the manual.\n", root.CommandPath())
	cli.WriteCommands(&b, root)
	return b.String() + Index()
}

// Index lists the pages of the guide and of the reference, each part after an empty line.
func Index() string {
	var b strings.Builder
	b.WriteString("\nThe guide, in reading order:\n")
	for i, page := range Pages() {
		if i == len(guide) {
			b.WriteString("\nThe reference:\n")
		}
		fmt.Fprintf(&b, "  %-20s %s\n", page.Name, page.Title)
	}
	return b.String()
}

// Find returns the page for a help topic, or nil if there is none.
func Find(topic string) *Page {
	name := cmp.Or(subjects[topic], topic)
	return lists.Find(Pages(), func(page *Page) bool { return page.Name == name })
}

func child(parent *cobra.Command, name string) *cobra.Command {
	for _, command := range parent.Commands() {
		if command.Name() == name || command.HasAlias(name) {
			return command
		}
	}
	return nil
}

// maxMentions limits how many pages an error suggests.
const maxMentions = 3

// mentions names the pages that use a word most often. It returns "" if none does.
func mentions(word string) string {
	count := func(page Page) int { return strings.Count(strings.ToLower(page.Text), strings.ToLower(word)) }
	pages := slices.DeleteFunc(Pages(), func(page Page) bool { return count(page) == 0 })
	if len(pages) == 0 {
		return ""
	}
	slices.SortStableFunc(pages, func(a, b Page) int { return cmp.Compare(count(b), count(a)) })
	names := lists.Map(pages[:min(maxMentions, len(pages))], func(page Page) string { return page.Name })
	return "; the word appears in " + human.Enumerate(names, "and")
}

// closest returns the command or topic whose name is most similar to name, or
// nil if none is similar.
func closest(parent *cobra.Command, name string) []string {
	names := lists.Map(parent.Commands(), (*cobra.Command).Name)
	if best := human.ClosestName(name, names); best != "" {
		return []string{best}
	}
	return nil
}
