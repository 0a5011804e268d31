package endpoint

import (
	"context"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]URL{
		"redis://h":                 {Username: "", Password: ""},
		"redis://secret@h":          {Password: "secret"}, // as in redis-cli
		"redis://user:@h":           {Username: "user"},
		"redis://u:p@ss^word@h":     {Username: "u", Password: "p@ss^word"},
		"redis://u%3A:a%2Fb%40c@h":  {Username: "u:", Password: "a/b@c"},
		"redis://:a%20+b@h?db=3#x":  {Password: "a +b", Fragment: "x"},
		"redis+sentinel://u:p@a,h/": {Username: "u", Password: "p", Path: "/"},
	} {
		got, err := Parse(text)
		if err != nil || got.Username != want.Username || got.Password != want.Password || got.Fragment != want.Fragment || got.Hosts[len(got.Hosts)-1].Host != "h" {
			t.Errorf("%s: %+v, %v", text, got, err)
		}
	}
}

func TestAddScheme(t *testing.T) {
	for text, want := range map[string]string{
		"127.0.0.1:6379": "redis://127.0.0.1:6379", "[::1]:7": "redis://[::1]:7", "cache.example:1": "redis://cache.example:1",
		"local:redis": "local:redis", "reference": "reference", ":6379": ":6379", "redis://h:1": "redis://h:1", "u:p@h:1": "u:p@h:1", "h:70000": "h:70000",
	} {
		if got := AddScheme(text); got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}

// leaks returns a message for users that contains a part of the password, or ""
// if there is none.
func leaks(text, part string) string {
	_, err := Parse(text)
	shown := []string{Redacted(text), RemoveSecrets("run "+text+": no such thing", []string{"run", "--target=" + text})}
	if err != nil {
		shown = append(shown, err.Error())
	}
	for _, s := range shown {
		if strings.Contains(s, part) {
			return s
		}
	}
	return ""
}

// TestPasswordNeverLeaks checks that no part of a password appears,
// whatever characters it contains, and that the error for an invalid URL names
// the remedy.
func TestPasswordNeverLeaks(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	const characters = "/@:?#%&;=+ ,[]\"\\^<é0"
	refused := 0
	for range 5000 {
		password := ""
		for range 4 {
			password += "SECRET"
			for range random.IntN(3) {
				runes := []rune(characters)
				password += string(runes[random.IntN(len(runes))])
			}
		}
		for _, text := range []string{
			"redis://:" + password + "@h:1", "rediss://user:" + password + "@h", "redis://" + password + "@h:1/0",
			"redis+sentinel://u:" + password + "@a:1,b/main", "redis//:" + password + "@h",
		} {
			if seen := leaks(text, "SECRET"); seen != "" {
				t.Fatalf("the password in %q leaks into %q", text, seen)
			}
			if _, err := Parse(text); err != nil && strings.ContainsAny(password, "/?#") && strings.Contains(text, "://") {
				refused++
				if !strings.Contains(err.Error(), "%2F") {
					t.Fatalf("%q: error %q does not suggest percent-encoding", text, err)
				}
			}
		}
	}
	if refused == 0 {
		t.Error("Parse rejected none of the URLs, so the error text was never checked")
	}
	for _, text := range []string{"redis://:SECRET", "redis://user:SECRET", "redis://h?sentinel_password=%zzSECRET"} { // the host is missing
		if _, err := Parse(text); err == nil || strings.Contains(err.Error()+Redacted(text), "SECRET") {
			t.Errorf("%s: %v, shown as %s", text, err, Redacted(text))
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add("redis+sentinel://u:p@a:1,b:2/m/0?sentinel_password=x")
	f.Add("rediss://[::1]:7/0")
	f.Add("redis://:a/b@h")
	f.Fuzz(func(t *testing.T, text string) {
		u, err := Parse(text)
		if err == nil && (len(u.Hosts) == 0 || len(u.Hosts) > MaxSentinels || u.Hosts[0].Host == "" || u.Hosts[0].Port < 1) {
			t.Fatalf("%q parsed to a URL with invalid hosts: %+v", text, u)
		}
		RemoveSecrets(text, []string{text})
		if shown := Redacted(text); err == nil && !u.Sentinel && strings.Contains(shown, "@") {
			t.Fatalf("%q is shown as %q", text, shown)
		}
	})
}

// TestExplainTLS checks that the error suggests rediss:// for a TLS server, and
// is unchanged for a plaintext one.
func TestExplainTLS(t *testing.T) {
	s := httptest.NewUnstartedServer(http.NotFoundHandler())
	s.Config.ErrorLog = log.New(io.Discard, "", 0)
	s.StartTLS()
	defer s.Close()
	err := ExplainTLS(context.Background(), s.Listener.Addr().String(), io.EOF)
	if err == nil || !strings.Contains(err.Error(), "rediss://") {
		t.Errorf("TLS server: got error %v, want one that suggests rediss://", err)
	}
	plain := httptest.NewServer(http.NotFoundHandler())
	defer plain.Close()
	if err := ExplainTLS(context.Background(), plain.Listener.Addr().String(), io.EOF); err != io.EOF {
		t.Errorf("plaintext server: got error %v, want io.EOF", err)
	}
}

func TestACommandLineKeepsAllButItsSecrets(t *testing.T) {
	words := RedactedWords([]string{"copy", "--match", "*@example.com", "a=b.rdb", "--topology=redis://:sesame@old:6379", "redis://u:sesame@new:6379"})
	if got, want := strings.Join(words, " "), "copy --match *@example.com a=b.rdb --topology=redis://old:6379 redis://new:6379"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
