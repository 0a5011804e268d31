// Package busport decides whether a server that we start may run its cluster bus without TLS.
//
// Redis 8.12 starts no such node unless [Option] is "no", and older servers refuse the option.
// Patch releases, forks and wrappers differ, so no version decides: whoever starts a server
// starts it again with the [Waiver] if the server's last words ask for that. Shell scripts
// use scripts/trials.d/trial/bus-waiver.
package busport

import (
	"net"
	"slices"
	"strings"
)

// Option is the server's option.
const Option = "cluster-bus-port-protected-mode"

// Refused reports whether a server's output says that it needs TLS or the waiver.
func Refused(output string) bool { return strings.Contains(output, Option+" is enabled") }

// Waiver returns the arguments to add for a server that has ended with this output. It returns
// nil if they would not help, if args set the option, or if other machines could reach the bus.
func Waiver(args []string, output string) []string {
	if !Refused(output) || slices.ContainsFunc(args, func(arg string) bool { return strings.EqualFold(arg, "--"+Option) }) {
		return nil
	}
	var hosts []string // of the last --bind
	binding := false
	for _, arg := range args {
		if strings.HasPrefix(arg, "--") {
			if binding = arg == "--bind"; binding {
				hosts = nil
			}
		} else if binding {
			hosts = append(hosts, arg)
		}
	}
	if len(hosts) == 0 || slices.ContainsFunc(hosts, func(host string) bool { return !net.ParseIP(host).IsLoopback() }) {
		return nil
	}
	return []string{"--" + Option, "no"}
}
