package system

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"slotbench/internal/app"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/product"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/tuning"
	"slotbench/targets/products"
)

// reservedServerOptions lists the options that --server-arg may not set.
// loadgen sets them itself, because it must be able to find the servers, join
// them into a cluster, and connect to it.
var reservedServerOptions = []string{
	"port", "bind", "daemonize", "dir", "cluster-enabled", "control", "cluster-config-file", "tls-port", "unixsocket",
	"requirepass", "masterauth", "masteruser", "user", "aclfile", // see launch.Privacy
	"admin_port", "admin_bind", "cluster_mode", "cluster_node_id", "admin_nopass", "tls",
}

// args returns the user's options in the form of a server's command line.
// Redis, Valkey and the reference server expect --name value, and Dragonfly
// expects --name=value.
func (o *Options) args() ([]string, error) { return o.commandLine(o.ServerArgs) }

// commandLine is args for any options.
func (o *Options) commandLine(options []string) (args []string, err error) {
	for _, text := range options {
		words := optionWords(text)
		if words == nil {
			return nil, app.Usagef("--server-arg: want an option and its value, such as 'io-threads 4'; " +
				"put a value that contains spaces in quotes")
		}
		if o.clusterModeIn(words) != "" {
			continue
		}
		name := strings.ToLower(words[0])
		if name == clusterEnabled {
			return nil, o.refuseClusterMode()
		}
		if reserved := reservedOptionIn(words); reserved != "" {
			return nil, app.Usagef("--server-arg %s: loadgen sets that itself, to reach the servers that it launches", reserved)
		}
		if (name == "include" || name == "flagfile") && len(words) == 2 { // the server would look for the file in its own folder
			if words[1], err = absolutePaths(name, words[1]); err != nil {
				return nil, fmt.Errorf("--server-arg %s: %w", name, err)
			}
		}
		if o.Product().OwnArgs {
			option := "--" + words[0]
			if len(words) > 1 {
				option += "=" + strings.Join(words[1:], " ")
			}
			args = append(args, option)
			continue
		}
		if len(words) == 1 {
			return nil, app.Usagef("--server-arg %s: the option needs a value, such as 'io-threads 4'", name)
		}
		args = append(append(args, "--"+words[0]), words[1:]...)
	}
	return args, nil
}

// optionWords splits a --server-arg into the option's name and its values. It returns nil if the text is malformed.
func optionWords(text string) []string {
	parts, ok := resp.SplitWords([]byte(strings.TrimLeft(strings.TrimSpace(text), "-")), nil)
	if !ok || len(parts) == 0 || len(parts[0]) == 0 {
		return nil
	}
	words := lists.Map(parts, func(part []byte) string { return string(part) })
	if name, value, joined := strings.Cut(words[0], "="); joined { // the user wrote name=value
		return append([]string{name, value}, words[1:]...)
	}
	return words
}

// absolutePaths makes the files in the value of an option absolute. A flagfile may list several.
func absolutePaths(option, value string) (_ string, err error) {
	paths := []string{value}
	if option == "flagfile" {
		paths = strings.FieldsFunc(value, func(r rune) bool { return r == ',' })
	}
	for i := range paths {
		if paths[i], err = filepath.Abs(paths[i]); err != nil {
			return "", err
		}
	}
	return strings.Join(paths, ","), nil
}

// reservedOptionIn returns the reserved option that the words of a --server-arg set, or "".
// To a server, each further word that begins with two dashes is another option.
func reservedOptionIn(words []string) string {
	for i, word := range words {
		if i > 0 && !strings.HasPrefix(word, "--") {
			continue
		}
		name := strings.ToLower(OptionName(word))
		dashed := strings.ReplaceAll(name, "_", "-")
		if slices.Contains(reservedServerOptions, name) || slices.Contains(reservedServerOptions, dashed) {
			return name
		}
	}
	return ""
}

// ShareServerArgs prepares the options that the user has given for all of several targets. It moves
// those that this product lacks, and another of them has, to ForeignArgs.
func (o *Options) ShareServerArgs(targets []string) {
	shared := o.ServerArgs
	o.ServerArgs = nil
	for _, arg := range shared {
		takes := func(target string) bool { return products.Find(target).Takes(OptionName(arg)) }
		if o.Attached() || takes(o.Target) || !slices.ContainsFunc(targets, takes) { // an option of none ends in an error
			o.ServerArgs = append(o.ServerArgs, arg)
		} else {
			o.ForeignArgs = append(o.ForeignArgs, arg)
		}
	}
}

// Decides reports whether a flag other than --server-arg sets a server's option.
func (o *Options) Decides(option string) bool {
	name := strings.ToLower(OptionName(option))
	ofThreads := strings.HasPrefix(name, tuning.IOThreads) || name == product.ThreadsSetting
	return (o.Cores > 0 && ofThreads) || (o.TotalMemoryBytes > 0 && isMaxMemory(option))
}

// CheckNodeTimeout returns an error for a --node-timeout beyond its limits.
func CheckNodeTimeout(timeout time.Duration) error {
	if timeout < time.Second || timeout > time.Minute {
		return app.Usagef("--node-timeout %s: want 1s to 1m", timeout)
	}
	return nil
}

// NodeTimeoutArg returns the server option that sets the node timeout.
func NodeTimeoutArg(timeout time.Duration) string {
	return fmt.Sprint("cluster-node-timeout ", timeout.Milliseconds())
}

// OptionName returns the name in a flag or a server's option, with or without its value.
func OptionName(option string) string {
	option = strings.TrimLeft(option, "- ")
	return option[:strings.IndexAny(option+" ", " =")]
}
