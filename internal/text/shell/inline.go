package shell

import "regexp"

// inlineCommand matches a command line within prose, as its first group. The command
// follows a colon, a parenthesis, a quote or "as in". It ends with the text, or with
// punctuation outside single quotes.
var inlineCommand = regexp.MustCompile(`(?:: |\(|"|as in )(` +
	`(?:loadgen|(?:` + PackagePrefix + `)?analyze) (?:-|'[^']*'|\w+:[/\w]|(?:reference|` + subcommands + `)\b)` +
	`(?:'[^']*'|[,.:]\S|[^',.:;()"])*|(?:redis|valkey)-cli -.*)`)

// markedCommand matches a command line between backticks, as its first group.
var markedCommand = regexp.MustCompile("(`\\S*(?:loadgen|analyze) [^`]*`)")

// quotedArgument matches an argument in single quotes with its flag, as its first group.
var quotedArgument = regexp.MustCompile(`[ (]((?:--[\w-]+ )?'[^']*')(?:\W|$)`)

// subcommands lists the commands of loadgen and analyze that messages suggest.
const subcommands = `run|versus|sweep|capacity|migrate|replay|workloads|report|compare|trend|up|copy|operate|calibrate|agent|repair|help|` +
	`rehearse|memtier|redis-benchmark|latency|record|keys|merge|top|dump|diff|plan|balance|size|cache|templates|anonymize|fit`

// InlineCommands returns the start and end offsets of the command lines and quoted
// arguments that a text suggests. A line break within one would make it fail when it is pasted.
func InlineCommands(text string) (spans [][2]int) {
	for _, pattern := range []*regexp.Regexp{inlineCommand, markedCommand, quotedArgument} {
		for _, match := range pattern.FindAllStringSubmatchIndex(text, -1) {
			spans = append(spans, [2]int{match[2], match[3]})
		}
	}
	return spans
}
