package keyspec

import "slices"

// keylessContainers lists the commands without keys whose first argument is a subcommand.
var keylessContainers = []string{"ACL", "CLIENT", "CLUSTER", "COMMAND", "COMMANDLOG", "CONFIG", "DEBUG", "FUNCTION", "LATENCY", "MEMORY",
	"MODULE", "PUBSUB", "SCRIPT", "SLOWLOG"}

// IsKeylessContainer reports whether a name in capitals is that of a command such as CONFIG,
// which is about the server, and whose first argument is a subcommand.
func IsKeylessContainer(name string) bool { return slices.Contains(keylessContainers, name) }

// HasSubcommands reports whether the first argument of a command is a subcommand. The name is in capitals.
func HasSubcommands(name string) bool { return containers[name] || IsKeylessContainer(name) }
