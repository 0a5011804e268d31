package workloads

import (
	"strings"
	"testing"
)

func TestFaultsNameTheOtherSyntax(t *testing.T) {
	for line, want := range map[string]string{
		`{command: "GET {key}", expect: OK}`:              "operations; under commands, only a step",
		`{iteration: [{command: "SET {key} 1", ttl: 5}]}`: "operations; under commands, write it into the command",
		"command: GET a\n      families: [f]":             "operations; under commands, write the key",
		`{steps: [{command: GET}]}`:                       "list the steps under iteration",
		`{iteration: true}`:                               "operations; under commands, write iteration: [",
		`{transaction: true}`:                             "operations; under commands, write transaction: [",
		`{command: "SADD {key} {member}"}`:                "operations; under commands, write a name",
		`{command: "EXPIRE {key} {seconds}"}`:             "operations; under commands, write a number",
		`{command: "GET {key:cart}"}`:                     "operations; under commands, write its pattern, as in cart:{n}",
		`{command: PING, wieght: 2}`:                      `did you mean "weight"`,
	} {
		checkFault(t, "keys: 5\ncommands:\n  send:\n    - "+line, want)
	}
	for operation, want := range map[string]string{
		"iteration:\n      - {command: GET}":  "commands; under operations, write `iteration: true`",
		`{iteration: [GET, SET]}`:             "commands; under operations, write `iteration: true`",
		`{transaction: [GET, SET]}`:           "commands; under operations, write `transaction: true`",
		`{command: GET, clients: 2}`:          "commands; under operations, give a weight",
		`{command: GET, popularity: zipf}`:    "commands; under operations, give it to a family",
		`{command: "GET {key:1}"}`:            "commands; under operations, write {key}",
		`{command: "SET session:{unique} 1"}`: "commands; under operations, a word is either",
		`{command: "SET {key} {now:ms}"}`:     "commands; operations have no clock",
		`{command: "SET {key} {vector:4}"}`:   "commands; operations have nothing like it",
		`{command: "SET {key} {vlaue}"}`:      "did you mean {value}",
		`{command: "GET {key:cart}"}`:         "does not name a known family\n",
	} {
		checkFault(t, "keys: 5\nfamilies: [{name: f, key: 'f:%d'}]\noperations:\n  - "+operation, want)
	}
}

func TestFaultsOutsideCommandsKeepTheirSyntax(t *testing.T) {
	const call = "commands: {send: [{command: 'EVALSHA {script:a} 1 k'}]}"
	for file, want := range map[string]string{
		"commands: {send: [{command: 'INCR {key}'}]}":  "keys: is missing",
		"commands: {scripts: {a: return 1}}":           "belongs at the top level",
		"scripts: {a: return 1, b: return 2}\n" + call: "is not called",
		"scripts: {a: lua/limiter.lua}\n" + call:       "want the script's source",
		"run: fast\n" + call:                           "run: {connections",
	} {
		_, err := Parse("test", []byte("name: test\n"+file))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Fatalf("%s: %v, want %q", file, err, want)
		}
		_, example, _ := strings.Cut(err.Error(), exampleHeading)
		if spec, err := Parse("example", []byte(example)); err != nil || spec.Commands == nil {
			t.Errorf("%s: want a valid example with commands (%v):%s", file, err, example)
		}
	}
	checkFault(t, "scripts: {a: return 1 -- limiter.lua}\n"+call, "")
}
