package keycopy

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// In TestSwitchNeeds, clients need more than the keys of database 0. They must
// not switch while the target lacks something, unless the user allows it.
func TestSwitchNeeds(t *testing.T) {
	t.Parallel()
	source, target := start(t, quickReplicas...), start(t)
	source.Text("SET", "a", "1")
	o := Options{Follow: true, Switch: &Switch{MaxLag: time.Minute, Pause: time.Minute}}
	const library = "#!lua name=mylib\nredis.register_function('f', function() return 1 end)"
	for _, test := range []struct {
		what, want string
		needs      func(s *server)
	}{
		{Databases, "database 3 has 1 key", func(s *server) { s.Text("SELECT", "3"); s.Text("SET", "a", "1"); s.Text("SELECT", "0") }},
		{Functions, "mylib", func(s *server) { s.Text("FUNCTION", "LOAD", library) }},
		{Users, "bob", func(s *server) { s.Text("ACL", "SETUSER", "bob", "on", ">secret", "~*", "+@all") }},
		{Scripts, "1 cached script", func(s *server) { s.Text("EVALSHA", s.Text("SCRIPT", "LOAD", "return 1"), "0") }},
		{Settings, `notify-keyspace-events is "`, func(s *server) { s.Text("CONFIG", "SET", "notify-keyspace-events", "Kx") }},
	} {
		test.needs(source)
		o.Log = filepath.Join(t.TempDir(), "log")
		refused(t, Running(source.nodes()), target.nodes(), o, test.want)
		refused(t, Running(source.nodes()), target.nodes(), o, "--without "+test.what)
		if has := target.Text("DBSIZE"); has != "0" {
			t.Errorf("%s: %s keys were copied, want none", test.what, has)
		}
		test.needs(target)
		o.Without = []string{Databases} // the target's own keys there are no copy
	}
	target.Text("ACL", "SETUSER", "default", "-acl|list")
	refused(t, Running(source.nodes()), target.nodes(), o, "users that could not be compared")
	target.Text("ACL", "SETUSER", "default", "+acl|list")
	source.Text("CONFIG", "SET", "notify-keyspace-events", "KEA")
	o.Without = []string{Databases, Settings, Scripts}
	s, err := Copy(t.Context(), Running(source.nodes()), target.nodes(), o)
	if err != nil || s.Switched == nil {
		t.Fatalf("Copy = %+v, %v; want a switch now that the target lacks nothing required", s, err)
	}
}

func TestInventory(t *testing.T) {
	from := inventory{keys: map[string]int64{"1": 5}, functions: map[string]string{"f": "x"}, users: map[string]bool{"u": true}, scripts: 3, events: "AKE", clients: 20, usesEvalSHA: true}
	to := inventory{keys: map[string]int64{"1": 5}, functions: map[string]string{"f": "y"}, users: map[string]bool{"u": true}, scripts: 2, events: "KEg$lshzxetdm", evicts: "allkeys-lru", room: 10}
	var got []string
	for _, l := range from.compare(&to) {
		got = append(got, l.What+" "+l.Text)
	}
	want := []string{"databases database 1 has 5 keys", "functions functions of f", "scripts 3 cached scripts", "settings a no-eviction policy", "settings room for 20 connections"}
	if !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("compare = %q, want the prefixes %q", got, want)
	}
	from.usesEvalSHA = false // clients have used only EVAL, which sends the whole script
	if got := from.compare(&to); len(got) != 4 {
		t.Errorf("without EVALSHA, compare = %v, want 4 entries", got)
	}
}

// TestServerWithoutACL checks that a server without ACL commands counts as
// having no users to compare. A server that merely forbids these commands may
// still have users.
func TestServerWithoutACL(t *testing.T) {
	for text, want := range map[string]bool{
		"ERR unknown command 'ACL'":                                         true,
		"ERR ACL LIST is not supported: there is only the user default":     true,
		"NOPERM this user has no permissions to run the 'acl|list' command": false,
	} {
		if got := unlessUnknown(errors.New(text)) == nil; got != want {
			t.Errorf("%s: treated as an unknown command = %v, want %v", text, got, want)
		}
	}
}

func TestUncomparedAdvice(t *testing.T) {
	from := inventory{unknown: map[string]error{Settings: errors.New("NOPERM")}}
	if text := errLacks(from.compare(new(inventory)), CommandLine{}).Error(); strings.Contains(text, "Create") || !strings.Contains(text, "--without settings") {
		t.Errorf("got %q, want only advice for settings that are unknown", text)
	}
}
