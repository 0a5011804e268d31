package compat

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/outfile"
	"slotbench/results"
	"slotbench/results/report"
)

// WriteMemtier writes the results of memtier_benchmark to its --out-file or to w, and
// its other files.
func (o *Output) WriteMemtier(w io.Writer, records []*results.Record) error {
	var errs []error
	write := func(path string, content []byte) { errs = append(errs, outfile.Write(path, content, 0o666)) }
	runs := lists.Map(records, o.round.byCommand)
	var stdout, table bytes.Buffer
	if o.allKeys {
		c := &runs[0].Config
		fmt.Fprintf(&stdout, "setting requests to %d\n", c.Requests/int64(c.Connections))
	}
	if o.ShowConfig {
		o.writeConfiguration(&stdout)
	}
	errs = append(errs, report.MemtierTable(&table, runs, o.Memtier))
	if o.File == "" {
		stdout.Write(table.Bytes())
	}
	_, err := stdout.WriteTo(w)
	errs = append(errs, err)
	if o.File != "" {
		write(o.File, table.Bytes())
	}
	if o.JSONFile != "" {
		var text bytes.Buffer
		errs = append(errs, report.MemtierRuns(&text, runs, o.Memtier))
		write(o.JSONFile, text.Bytes())
	}
	for i, run := range runs {
		if o.HDRPrefix != "" {
			for _, file := range report.MemtierHistograms(run, i+1, o.Memtier) {
				write(o.HDRPrefix+file.Name, file.Content)
			}
		}
		for client := range run.Clients {
			threads := max(1, run.Config.Threads) // they take the clients in turn
			write(o.clientFile(i+1, client%threads, client/threads), report.MemtierClient(records[i], client, o.Memtier))
		}
	}
	return errors.Join(errs...)
}

// writeConfiguration writes the options as --show-config lists them, which differs a
// little from the JSON.
func (o *Output) writeConfiguration(out *bytes.Buffer) {
	write := func(name string, value any) {
		if value == nil {
			value = "(null)"
		}
		fmt.Fprintf(out, "%s = %v\n", name, value)
	}
	var outFile any
	for _, field := range o.Memtier.Configuration {
		value := field.Value
		switch field.Name {
		case "key_zipf_exp":
			continue
		case "out_file":
			outFile = value
			continue
		case "client_stats":
			write("out_file", outFile)
		case "data_size_range", "expiry_range", "num-slaves":
			value = strings.Replace(fmt.Sprint(value), ":", "-", 1)
		case "print-all-runs":
			write("json-out-file", cmp.Or(o.JSONFile, "(null)"))
			fallthrough
		case "tls", "tls_skip_verify", "random_data", "data_verify", "verify_only", "generate_keys", "no-expiry":
			value = map[any]string{"true": "yes", "false": "no"}[value]
		}
		write(field.Name, value)
	}
}

// clientFile returns the path of a file of --client-stats.
func (o *Output) clientFile(run, thread, client int) string {
	return fmt.Sprintf("%s-%d-%d-%d.csv", o.ClientPrefix, run, thread, client)
}

// configuration returns the options as --json-out-file lists them. Unlike the original,
// it hides passwords.
func (m *memtier) configuration() (all []report.MemtierField) {
	add := func(name string, value any) { all = append(all, report.MemtierField{Name: name, Value: value}) }
	optional := func(name, text string) {
		if text == "" {
			add(name, nil)
		} else {
			add(name, text)
		}
	}
	truth := func(name string, on bool) { add(name, strconv.FormatBool(on)) }
	two := func(name string, pair [2]int64, separator string) {
		add(name, fmt.Sprintf("%d%s%d", pair[0], separator, pair[1]))
	}
	fraction := func(name string, x float64) { add(name, json.Number(fmt.Sprintf("%f", x))) }
	s, o := &m.Server, &m.Output

	if s.Socket == "" {
		add("server", s.Host)
		add("port", cmp.Or(s.Port, defaultPort))
	} else {
		add("server", nil)
		add("port", s.Port)
	}
	add("uri", o.uri)
	optional("unix socket", s.Socket)
	add("address family", map[string]string{"": "Unspecified", "4": "AF_INET", "6": "AF_INET6"}[m.family])
	add("protocol", cmp.Or(o.protocol, "redis"))
	optional("out_file", o.File)
	truth("tls", s.TLS)
	optional("cert", m.flagValue("--tls-cert"))
	optional("key", m.flagValue("--tls-key"))
	optional("cacert", m.flagValue("--tls-ca"))
	truth("tls_skip_verify", slices.Contains(m.Flags, "--tls-skip-verify"))
	optional("sni", m.flagValue("--tls-server-name"))
	optional("client_stats", o.ClientPrefix)
	add("run_count", m.runs)
	add("debug", m.debug)
	add("requests", m.suggestions().Requests/int64(m.clients*m.Threads))
	add("rate_limit", m.rate)
	add("clients", m.clients)
	add("threads", m.Threads)
	add("test_time", m.seconds)
	two("ratio", m.ratio, ":")
	add("pipeline", m.pipeline)
	size, _ := strconv.Atoi(m.valueSize()) // 0 for a range or a list
	add("data_size", size)
	add("data_offset", m.offset)
	truth("random_data", m.randomData)
	two("data_size_range", m.sizeRange, ":")
	add("data_size_list", m.sizeList)
	add("data_size_pattern", cmp.Or(m.sizePattern, "R"))
	two("expiry_range", m.expiry, ":")
	add("data_import", nil)
	truth("data_verify", false)
	truth("verify_only", false)
	truth("generate_keys", false)
	add("key_prefix", m.prefix)
	add("key_minimum", m.firstKey)
	add("key_maximum", m.lastKey)
	add("key_pattern", m.pattern)
	fraction("key_stddev", m.stddev)
	fraction("key_median", m.median)
	fraction("key_zipf_exp", m.zipf)
	add("reconnect_interval", m.reconnect)
	add("connection_timeout", m.connectSeconds)
	add("thread_conn_start_min_jitter_micros", m.jitterMicros[0])
	add("thread_conn_start_max_jitter_micros", m.jitterMicros[1])
	add("multi_key_get", m.multiGet)
	if s.Password == "" {
		add("authenticate", "")
	} else {
		add("authenticate", hidden)
	}
	add("select-db", s.Database)
	truth("no-expiry", false)
	two("wait-ratio", m.waitRatio, ":")
	two("num-slaves", m.replicas, ":")
	two("wait-timeout", m.waitMillis, "-")
	truth("print-all-runs", o.Memtier.AllRuns)
	return all
}

// flagValue returns the value that the line gives to a flag of loadgen run, or "".
func (t *Translation) flagValue(name string) string {
	if i := slices.Index(t.Flags, name); i >= 0 && i+1 < len(t.Flags) {
		return t.Flags[i+1]
	}
	return ""
}
