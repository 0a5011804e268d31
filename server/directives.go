package server

import (
	"fmt"
	"slices"
	"strings"

	"slotbench/server/internal/command"
)

// ConfigFile is the configuration file that a server was started with.
type ConfigFile struct {
	Path string // absolute path; "": none, and CONFIG REWRITE is refused
	Dir  string // base directory for relative paths in the include and dir directives
	// Others holds the values of parameters that have no field in Config, by
	// name. CONFIG REWRITE writes them too.
	Others map[string]string
}

// severalWords holds the parameters whose value may consist of several words.
var severalWords = map[string]bool{"bind": true, "client-output-buffer-limit": true, "replicaof": true, "slaveof": true, "save": true}

// SetDirective sets a parameter to the words that follow its name in a line of
// a configuration file.
func (c *Config) SetDirective(name string, words []string) error {
	p, ok := findParameter(name)
	switch {
	case !ok:
		if redisDefault, known := unsupported[strings.ToLower(name)]; known {
			return fmt.Errorf("%s: the server does not have this setting, and accepts only Redis's default, %q", name, redisDefault)
		}
		return fmt.Errorf("unknown directive %q", name)
	case len(words) == 0 && p.name == "save": // a line "save" without values changes nothing
		return nil
	case len(words) == 0:
		return fmt.Errorf("%s: no value", name)
	case len(words) > 1 && !severalWords[p.name]:
		return fmt.Errorf("%s: %d values, want one: quote it if it has spaces, and put comments on lines of their own", name, len(words))
	}
	if err := p.setWords(c, strings.Join(words, " ")); err != nil {
		return fmt.Errorf("%s %q: %w", name, strings.Join(words, " "), err)
	}
	return nil
}

// setWords sets the parameter from a command-line option or a line of a file.
// Each value of save adds to the earlier ones. For other parameters, the last
// value wins.
func (p parameter) setWords(c *Config, value string) error {
	if p.name == "save" {
		return addSavePoints(c, value)
	}
	return p.set(c, value)
}

// unsupported holds Redis's default values of the parameters that this server
// lacks. A line of a configuration file with one of these values can be ignored.
var unsupported = map[string]string{
	// parameters about memory
	"replica-ignore-maxmemory": "yes", "slave-ignore-maxmemory": "yes",
	// parameters of Redis 8 and Valkey 9
	"locale-collate": "", "import-mode": "no", "log-format": "legacy", "log-timestamp-format": "legacy",
	"rdb-version-check": "strict", "aof-load-corrupt-tail-max-size": "0", "cluster-manual-failover-timeout": "5000",
	// parameters about the process
	"always-show-logo": "no", "aof_rewrite_cpulist": "", "bgsave_cpulist": "", "bio_cpulist": "", "server_cpulist": "",
	"crash-log-enabled": "yes", "crash-memcheck-enabled": "yes", "ignore-warnings": "", "io-threads-do-reads": "no",
	"oom-score-adj": "no", "oom-score-adj-values": "0 200 800", "pidfile": "",
	"proc-title-template": "{title} {listen-addr} {server-mode}", "set-proc-title": "yes",
	"shutdown-on-sigint": "default", "shutdown-on-sigterm": "default", "supervised": "no",
	"syslog-enabled": "no", "syslog-facility": "local0", "syslog-ident": "redis",
	// parameters about connections
	"repl-disable-tcp-nodelay": "no", "socket-mark-id": "0", "unixsocket": "", "unixsocketperm": "0",
	"tls-auth-clients": "yes", "tls-ca-cert-dir": "", "tls-ca-cert-file": "", "tls-cert-file": "", "tls-ciphers": "", "tls-ciphersuites": "",
	"tls-client-cert-file": "", "tls-client-key-file": "", "tls-client-key-file-pass": "", "tls-cluster": "no", "tls-dh-params-file": "",
	"tls-key-file": "", "tls-key-file-pass": "", "tls-port": "0", "tls-prefer-server-ciphers": "no", "tls-protocols": "",
	"tls-replication": "no", "tls-session-cache-size": "20480", "tls-session-cache-timeout": "300", "tls-session-caching": "yes",
	// parameters about permissions
	"acl-pubsub-default": "resetchannels", "aclfile": "", "acllog-max-len": "128", "enable-module-command": "no",
	"enable-protected-configs": "no", "sanitize-dump-payload": "no",
	"user": "default on nopass ~* &* +@all",
	// parameters about files, replicas and statistics
	"aof-disable-auto-gc": "no", "latency-tracking-info-percentiles": "50 99 99.9",
	"propagation-error-behavior": "ignore", "rdb-del-sync-files": "no", "replica-announced": "yes", "replica-ignore-disk-write-errors": "no",
}

// ineffective holds the beginnings of the names of parameters that tune something which this
// server lacks. So any value of theirs can be ignored.
var ineffective = []string{
	// background work
	"activedefrag", "active-defrag-", "active-expire-effort", "activerehashing", "dynamic-hz", "jemalloc-bg-thread", "disable-thp",
	"lazyfree-lazy-", "replica-lazy-flush", "slave-lazy-flush",
	// batches and buffers
	"lookahead", "prefetch-batch-max-size", "max-new-connections-per-cycle", "max-new-tls-connections-per-cycle",
	"dual-channel-replication-enabled", "replica-full-sync-buffer-limit",
	// missing types and commands
	"array-", "stream-idmp-", "vset-", "tracking-table-max-keys", "key-memory-histograms",
	"commandlog-large-", "commandlog-request-larger-than", "commandlog-reply-larger-than",
}

// remarks holds directives that the server ignores although users may notice
// the difference. A key consists of a parameter's name and value; the value *
// stands for any. The remark is written to the log.
var remarks = map[[2]string]string{
	{"daemonize", "yes"}:             "the process stays in the foreground: have a supervisor or the shell start it",
	{"hide-user-data-from-log", "*"}: "an error in the log may name a key",
	{engineParameter, "io_uring"}:    "there is no such engine: the server chooses one itself",
	{"pidfile", "*"}:                 "no pid file is written: the line \"ready\" on standard output has the process's id",
	{"databases", "16"}:              "there is only database 0: SELECT of another one fails",
	{"supervised", "auto"}:           "the server does not tell the supervisor when it is ready: a systemd unit needs Type=simple",
}

// PassOver reports whether the server can ignore a directive whose parameter it
// lacks. remark is a message for the log if users may notice the difference,
// and otherwise "".
func PassOver(name, value string) (remark string, ok bool) {
	name = strings.ToLower(name)
	redisDefault, known := unsupported[name]
	begins := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
	if (known && sameValue(value, redisDefault)) || slices.ContainsFunc(ineffective, begins) {
		return "", true
	}
	if remark, ok = remarks[[2]string{name, strings.ToLower(value)}]; !ok {
		remark, ok = remarks[[2]string{name, "*"}]
	}
	return remark, ok
}

// sameValue reports whether two values are equal, even if they are written
// differently, such as 100mb and 104857600.
func sameValue(a, b string) bool {
	if strings.EqualFold(a, b) {
		return true
	}
	bytesA, errA := command.ParseBytes(a)
	bytesB, errB := command.ParseBytes(b)
	return errA == nil && errB == nil && bytesA == bytesB
}
