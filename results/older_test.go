package results

import (
	"strings"
	"testing"
)

func TestOlderRecordsTellWhoSetTheConnections(t *testing.T) {
	for _, c := range []struct {
		line   string // | separates words that hold spaces
		config string
		want   bool
	}{
		{"loadgen|run", `"connections": 50`, false},
		{"loadgen|run|--connections|8", `"connections": 8`, true},
		{"loadgen|run|--connections=50", `"connections": 50`, true},
		{"loadgen|-c8", `"connections": 8`, true},
		{"loadgen|-c|1k", `"connections": 1000`, true},
		{"loadgen|--client-cpus|8|--command|SET a-c 8", `"connections": 8`, false},
		{"loadgen|reference|reference -c 8", `"connections": 8`, true},
		{"loadgen|reference|reference -c 8", `"connections": 50`, false},
		{"loadgen|--vs-flag=--connections=8", `"connections": 8`, true},
		{"loadgen|sweep|--vary|connections=8,64", `"connections": 64`, true},
		{"loadgen|--driver|exec:sh -c 50", `"connections": 50, "start_connections": 50`, false},
		{"/bin/loadgen|memtier|-t|2|--", `"connections": 100`, true},
		{"redis-benchmark|--", `"connections": 50`, true},
		{"loadgen|-w|own.yaml", `"connections": 8, "workload": {"run": {"connections": 8}}`, true},
		{"loadgen|-w|own.yaml", `"connections": 50, "workload": {"run": {"connections": 50}}`, true},
		{"loadgen|-w|preset", `"connections": 50, "workload": {"run": {"connections": 50}}`, false},
		{"", `"connections": 8}, "notices": [{"code": "connections_limit", "severity": "note"}], "probe": {`, true},
		{"", `"connections": 8}, "notices": [{"code": "connections_limit", "severity": "warning"}], "probe": {`, false},
	} {
		rec, err := Unmarshal([]byte(`{"schema": 1, "command": ["` + strings.ReplaceAll(c.line, "|", `", "`) + `"], "config": {` + c.config + `}}`))
		if err != nil {
			t.Fatal(err)
		}
		if rec.Config.GivenConnections != c.want {
			t.Errorf("%s with %s: given is %t, want %t", c.line, c.config, !c.want, c.want)
		}
	}
}
