package inspect

import (
	"fmt"
	"strings"
	"testing"

	"slotbench/internal/redis/endpoint"
	"slotbench/internal/redis/peer"
)

// TestSentinelLogins lets a server stand for the Sentinel, whose logins work alike.
func TestSentinelLogins(t *testing.T) {
	addr := peer.Start(t)
	admin := peer.Dial(t, addr)
	admin.Text("ACL", "SETUSER", "ops", "on", ">hush", "+@all")
	admin.Text("AUTH", "ops", "hush")
	var none endpoint.Credentials
	for name, c := range map[string]struct {
		rules, url, environment string
		flags                   endpoint.Credentials
		want                    string
	}{
		"no password":       {"nopass", "ops:hush@h/m/3", "", none, "default <nil>"},
		"environment":       {">hush", "h/m", "hush", none, "default <nil>"},
		"URL":               {">hush2", "ops:hush@h/m/99", "", none, "ops <nil>"},
		"flags":             {"nopass -@all", "h/m", "", endpoint.Credentials{User: "ops"}.WithPassword("hush"), "ops <nil>"},
		"unknown user":      {">hush", "app:hush@h/m", "", none, "default <nil>"},
		"own in the URL":    {">hush2", "ops:hush@h/m?sentinel_password=hush2", "", none, "default <nil>"},
		"own in a file":     {">hush2", "h/m", "hush", endpoint.Credentials{Sentinel: new(none.WithPassword("hush2"))}, "default <nil>"},
		"none given":        {">hush", "h/m", "", none, "the Sentinel wants a password"},
		"server's is wrong": {">hush2", "h/m", "hush", none, "with the server's password"},
		"own is wrong":      {">hush", "h/m?sentinel_password=hush2", "hush", none, "given for the Sentinels"},
		"no right":          {">hush -@all", "h/m", "hush", none, "SETUSER default +sentinel"},
	} {
		admin.Text(strings.Fields("ACL SETUSER default reset on +@all " + c.rules)...)
		t.Setenv(endpoint.PasswordVariable, c.environment)
		u, _ := endpoint.Parse("redis+sentinel://" + c.url)
		named, _ := u.Sentinels()
		sentinel := NewSentinel(addr, c.flags.SentinelLogins(named, u.Connection(nil)))
		if got := fmt.Sprintln(sentinel.Do(t.Context(), "ACL", "WHOAMI")); !strings.Contains(got, c.want) || strings.Contains(got, "hush") {
			t.Errorf("%s: got %q, want %q and no password", name, got, c.want)
		}
		sentinel.Close()
	}
}
