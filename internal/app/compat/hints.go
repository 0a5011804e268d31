package compat

import (
	"slices"
	"strings"
)

// spellings holds what loadgen run has in place of options of the other programs.
var spellings = map[string]string{
	"--rps --rate-limiting":                 "--rate, for all clients together",
	"--clients":                             "--connections, for all threads together",
	"--test-time":                           "--duration, such as 30s",
	"-d --data-size":                        "--value-size",
	"--data-size-range --data-size-list":    "--value-size, such as 64-256 or 100:70,1000:30",
	"-r --key-maximum":                      "--keys",
	"-a --authenticate":                     "--password-file, or REDISCLI_AUTH in the environment",
	"-s -S -u --server --uri --unix-socket": "the address as an argument, such as HOST:PORT or unix:///PATH",
	"--dbnum --select-db":                   "the database in the address, as in redis://HOST:PORT/2",
	"--tls":                                 "an address that begins with rediss://",
	"--cacert":                              "--tls-ca",
	"--cert":                                "--tls-cert",
	"--key":                                 "--tls-key",
	"--sni":                                 "--tls-server-name",
	"--insecure":                            "--tls-skip-verify",
	"-3 --protocol":                         "--resp 3",
	"-t":                                    "--threads, or --command for a test",
	"-x --run-count":                        "--runs",
	"-k --reconnect-interval":               "--reconnect-every",
	"--json-out-file":                       "--format memtier, or --format json",
	"--command-ratio":                       "--command-weight",
	"--rfr --read-preference":               "--read-from",
	"--randomize":                           "--seed",
	"--wait-ratio --num-slaves":             "--wait-replicas",
	"--multi-key-get":                       "--command 'MGET {key} {key}'",
	"--expiry-range":                        "--command 'SETEX {key} {number:60-120} {value}'",
	"--key-pattern --command-key-pattern":   "popularity in a workload file",
	"--key-minimum --key-stddev --key-zipf-exp": "a field in a workload file",
}

// needless says why loadgen run has nothing in place of some options.
var needless = map[string]string{
	"--cluster":              "clusters are detected",
	"--cluster-mode":         "clusters are detected",
	"--distinct-client-seed": "every client has its own seed",
	"--hide-histogram":       "no histogram is printed",
}

// Hint returns what loadgen run has in place of an option of memtier_benchmark or
// redis-benchmark, or "" if the name is no such option.
func Hint(name string) string {
	ours := ""
	if why, found := needless[name]; found {
		ours = name + " is not needed: " + why + ". "
	}
	for names, instead := range spellings {
		if slices.Contains(strings.Fields(names), name) {
			ours = "loadgen has " + instead + ". "
		}
	}
	m, b := new(memtier), new(benchmark)
	var commands []string
	if has(name, m.connectionOptions(), m.recoveryOptions(), m.readOptions(), m.progressOptions(), m.outputOptions(), m.loadOptions(), m.dataOptions()) {
		commands = append(commands, "loadgen memtier")
	}
	if has(name, b.connectionOptions(), b.loadOptions()) {
		commands = append(commands, "loadgen redis-benchmark")
	}
	if len(commands) == 0 {
		return ""
	}
	return ours + "To run a line with " + name + " as it is, begin it with " + strings.Join(commands, " or ")
}

func has(name string, tables ...[]option) bool {
	p := parser{table: slices.Concat(tables...)}
	return slices.Contains(p.allNames(), name)
}
