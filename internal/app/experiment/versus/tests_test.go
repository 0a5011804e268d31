package versus

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"slotbench/internal/base/lists"
	"slotbench/results"
	"slotbench/results/compare"
)

// describedSide returns runs for a text such as "5 GET; 1 SET pipeline=16": a count, a command, and further properties.
func describedSide(text string) (side compare.Side) {
	for place, group := range strings.Split(text, "; ") {
		words := strings.Fields(group)
		send := map[string]any{"command": words[1] + " {key}"}
		commands := map[string]any{"seed": place, "send": []any{send}}
		workload := map[string]any{"commands": commands}
		rec := &results.Record{Name: "redis-benchmark-" + strings.ToLower(words[1]), Config: results.Config{Workload: workload, Pipeline: 1}}
		for _, word := range words[2:] {
			name, value, _ := strings.Cut(word, "=")
			number, _ := strconv.Atoi(value)
			map[string]func(){
				"name":     func() { rec.Name = value },
				"pipeline": func() { rec.Config.Pipeline = number },
				"rate":     func() { rec.Config.RatePerSec = float64(number) },
				"clients":  func() { rec.Config.Connections = number },
				"option":   func() { rec.Config.ServerArgs = append(rec.Config.ServerArgs, value) },
				"hz":       func() { rec.Target.Settings = map[string]string{name: value} },
				"tls-port": func() { rec.Target.Settings = map[string]string{name: value} },
				"key":      func() { commands[name] = value },
				"argument": func() { send["command"] = words[1] + " " + value },
				"version":  func() { rec.Target.Version = value },
				"binary":   func() { rec.Flags = []results.Flag{{Name: name, Value: value}} },
				"local":    func() { rec.Target.Launched = true },
				"preload":  func() { workload[name] = []any{map[string]any{"keys": 1}} },
				"seconds": func() {
					rec.Config.DurationSeconds = float64(number)
					rec.Config.MigrateSlots = 100
					rec.Config.Events = []string{fmt.Sprintf("%ds migrate", number/2)}
				},
			}[name]()
		}
		count, _ := strconv.Atoi(words[0])
		side.Runs = append(side.Runs, slices.Repeat([]compare.Run{{Record: rec}}, count)...)
	}
	return side
}

func TestRunsAreDividedIntoTests(t *testing.T) {
	for _, test := range []struct{ before, after, want string }{
		// One test.
		{"5 GET", "5 GET pipeline=16", "5+5"},
		{"5 GET", "5 SET", "5+5"},
		{"5 GET; 1 INCR", "5 SET", "6+5"},
		{"5 GET", "5 GET; 1 GET pipeline=3", "5+6"},
		{"5 GET", "3 GET; 2 GET name=reads", "5+5"},
		{"5 GET seconds=10", "5 GET seconds=10; 5 GET seconds=20", "5+10"},
		{"2 GET clients=50; 3 GET clients=100", "5 GET clients=50", "5+5"},
		{"1 GET rate=10; 1 GET rate=11", "1 GET rate=12; 1 GET rate=13", "2+2"},
		{"5 GET version=1; 5 GET version=2", "5 GET version=2", "10+5"},
		{"2 GET tls-port=1; 3 GET tls-port=2", "2 GET tls-port=1; 3 GET tls-port=2", "5+5"},
		{"2 GET hz=10", "3 GET hz=20", "2+3"},
		{"1 GET key=a; 1 GET key=b", "1 GET key=a; 1 GET key=b", "2+2"},
		{"1 GET argument=r1:{key}; 1 GET argument=r2:{key}", "1 GET argument=r1:{key}; 1 GET argument=r2:{key}", "2+2"},
		{"1 GET option=dir=a; 1 GET option=dir=b", "1 GET option=dir=a; 1 GET option=dir=b", "2+2"},
		// Suites.
		{"2 GET hz=10; 3 GET hz=20", "1 GET hz=20; 4 GET hz=10", "hz 10 2+4; hz 20 3+1"},
		{"1 GET hz=10; 1 GET hz=20", "1 GET hz=10; 1 GET hz=20", "hz 10 1+1; hz 20 1+1"},
		{"2 GET key=a; 3 GET key=b", "2 GET key=a; 3 GET key=b", "a 2+2; b 3+3"},
		{"1 GET key=a hz=1; 1 GET key=b hz=1; 1 GET key=a hz=2", "1 GET key=a hz=1; 1 GET key=a hz=2", "hz 1 2+1; hz 2 1+1"},
		{"1 GET option=a option=dir=1; 1 GET option=a option=dir=2; 1 GET option=b option=dir=1", "1 GET option=a; 1 GET option=b", "a 2+1; b 1+1"},
		{"1 GET; 1 INCR", "1 SET; 1 GET; 1 INCR", "GET 1+1; INCR 1+1; SET 0+1"},
		{"5 SET; 5 GET", "5 SET", "SET 5+5; GET 5+0"},
		{"1 SET; 1 GET; 1 INCR", "1 SET; 1 GET", "SET 1+1; GET 1+1; INCR 1+0"},
		{"5 SET; 5 GET; 1 GET pipeline=3", "5 SET; 5 GET", "SET 5+5; GET, pipeline 1 5+5; stray_runs"},
		{"2 SET; 3 GET", "2 SET name=w pipeline=16; 3 GET name=r pipeline=16", "SET 2+2; GET 3+3"},
		{"5 SET; 5 GET", "5 INCR; 5 DECR", "SET 5+0; GET 5+0; INCR 0+5; DECR 0+5"},
		{"1 SET name=m; 1 GET name=m pipeline=2", "1 SET name=m; 1 INCR name=m pipeline=2", "SET 1+1; GET 1+0; INCR 0+1"},
		{"2 GET option=a; 3 GET option=b", "3 GET option=b; 1 GET option=a", "a 2+1; b 3+3"},
		{"2 GET binary=a; 3 GET binary=b", "2 GET binary=a; 3 GET binary=b", "binary a 2+2; binary b 3+3"},
		{"2 GET version=7; 3 GET version=8", "2 GET version=7; 3 GET version=8", "version 7 2+2; version 8 3+3"},
		{"1 LPUSH; 2 LPUSH preload", "1 LPUSH; 2 LPUSH preload", "LPUSH 1+1; LPUSH (2) 2+2"},
		{"1 GET local preload; 1 LPUSH local; 1 LPUSH local preload", "1 GET; 2 LPUSH", "GET 1+1; LPUSH 2+2"},
	} {
		tests, warnings := testsOf([]compare.Side{describedSide(test.before), describedSide(test.after)})
		texts := lists.Map(tests, func(t compare.Test) string {
			return strings.TrimSpace(fmt.Sprintf("%s %d+%d", t.Name, len(t.Sides[0].Runs), len(t.Sides[1].Runs)))
		})
		if got := strings.Join(append(texts, warnings.Codes()...), "; "); got != test.want {
			t.Errorf("%q against %q: got %q, want %q", test.after, test.before, got, test.want)
		}
	}
}
