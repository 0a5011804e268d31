package endpoint

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
)

// Sentinels holds what the URL of Sentinels says beside their addresses.
type Sentinels struct {
	Master             string // the name by which they know the primary
	Username, Password string // their own; those of the URL are the primary's
}

// Sentinels parses the part of the URL after the Sentinels' addresses.
func (u URL) Sentinels() (s Sentinels, err error) {
	inPath, _, _ := strings.Cut(strings.Trim(u.Path, "/"), "/")
	s.Master = cmp.Or(u.Fragment, inPath)
	for name, values := range u.Query {
		switch {
		case name == "db": // Parse has read it
		case name == "sentinel_username":
			s.Username = values[0]
		case name == "sentinel_password":
			s.Password = values[0]
		case u.Query.Has("sentinel_password"): // do not print the unknown parameter: it may be the rest of a password
			return s, errors.New("unknown parameter: want sentinel_username or sentinel_password; in a password, write & as %26")
		default:
			return s, fmt.Errorf("unknown parameter %q: want sentinel_username or sentinel_password", name)
		}
	}
	if s.Master == "" {
		return s, errors.New("the primary's name is missing: want redis+sentinel://host:port/NAME")
	}
	return s, nil
}

// SentinelLogins returns the logins to try at a Sentinel, each after it has refused the one
// before. server is the connection of the URL.
//
// The first is the Sentinels' own login, which may be empty. Unless that has a password, the
// server's follows: with the server's user, and then alone, as requirepass takes it.
func (c Credentials) SentinelLogins(s Sentinels, server Connection) []Connection {
	server.DB = 0
	own := Connection{Username: s.Username, Password: s.Password, TLS: server.TLS, NamePerNode: server.NamePerNode}
	if c.Sentinel != nil {
		own = c.Sentinel.fill(own)
	}
	server = c.fill(server)
	server.Username = cmp.Or(own.Username, server.Username)
	server.Password = cmp.Or(server.Password, EnvironmentPassword())
	switch {
	case own.Password != "" || server.Auth() == nil:
		return []Connection{own}
	case server.Username == own.Username:
		return []Connection{own, server}
	}
	nameless := server
	nameless.Username = ""
	return []Connection{own, server, nameless}
}
