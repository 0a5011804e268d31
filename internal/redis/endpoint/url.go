// Package endpoint knows how to reach a server: it parses URLs, and holds the
// options of a connection (login, database, TLS, address rules) for every client. It also
// removes passwords from messages, and finds out whether a port uses TLS. It finds
// passwords in files and in the environment, and knows proxies that pass on only commands
// with keys.
package endpoint

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/redis/slot"
)

// The default ports.
const (
	defaultPort         = 6379
	defaultSentinelPort = 26379
)

// MaxSentinels is the maximum number of Sentinels in a URL.
const MaxSentinels = 32

// URL holds the decoded parts of a server's URL.
type URL struct {
	Scheme string
	Form
	Hosts              []slot.Node // one server, or several Sentinels
	Username, Password string
	DB                 int  // 0 if the URL names no database
	NamesDB            bool // the URL has /NUMBER or ?db=NUMBER
	Path, Fragment     string
	Query              url.Values
}

// Form describes the meaning of a scheme.
type Form struct{ TLS, Sentinel, Unix bool }

var forms = map[string]Form{
	"redis":           {},
	"rediss":          {TLS: true},
	"redis+sentinel":  {Sentinel: true},
	"rediss+sentinel": {Sentinel: true, TLS: true},
	"redis-sentinel":  {Sentinel: true},
	"rediss-sentinel": {Sentinel: true, TLS: true},

	"valkey":           {},
	"valkeys":          {TLS: true},
	"valkey+sentinel":  {Sentinel: true},
	"valkeys+sentinel": {Sentinel: true, TLS: true},

	"unix":        {Unix: true},
	"redis+unix":  {Unix: true},
	"valkey+unix": {Unix: true},
}

// FormOf returns the meaning of the scheme in a text. The second result is
// false if the text is not the URL of a server.
func FormOf(text string) (form Form, known bool) {
	scheme, _, found := strings.Cut(text, "://")
	form, known = forms[scheme]
	return form, found && known
}

// AddScheme adds the scheme to an address such as 127.0.0.1:6379 or [::1]:6379.
// It returns other texts unchanged.
func AddScheme(text string) string {
	host, port, err := net.SplitHostPort(text)
	if err != nil || host == "" || strings.ContainsAny(host, "/@ ") {
		return text
	}
	if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		return text
	}
	return "redis://" + text
}

// errEncoding is returned if a character could belong to the password or to the
// syntax of the URL.
var errEncoding = errors.New("a user name or password in a URL must be percent-encoded: " +
	"write / as %2F, @ as %40, : as %3A, ? as %3F, # as %23, % as %25; want redis://user:password@host:port")

// Parse parses
// scheme://[[user:]password@]host[:port][,host…][/path][?query][#fragment], or
// unix://[[user:]password@]/path[?query].
// redis://password@host has no user name, as in redis-cli. No error contains a
// part of the text that could belong to a password.
func Parse(text string) (URL, error) {
	form, known := FormOf(text)
	if !known {
		return URL{}, errors.New("scheme: want redis, rediss, valkey, valkeys, unix, redis+sentinel or rediss+sentinel, as in redis://host:port")
	}
	scheme, user, hosts, rest := split(text)
	u := URL{Scheme: scheme, Form: form}
	// An @ after the host means that the password contains an unencoded /, ? or
	// #. Only the values of sentinel_ parameters may contain an @.
	path, query, _ := strings.Cut(rest, "?")
	if strings.Contains(path, "@") || strings.Contains(query, "@") && !strings.HasPrefix(query, "sentinel_") {
		return URL{}, errEncoding
	}
	if err := u.readUser(strings.TrimSuffix(user, "@")); err != nil {
		return URL{}, err
	}
	tail, err := url.Parse("redis://host" + rest)
	if err == nil {
		u.Path, u.Fragment = tail.Path, tail.Fragment
		u.Query, err = url.ParseQuery(tail.RawQuery)
	}
	if err != nil {
		return URL{}, errors.New("the part after the address is not percent-encoded: write % as %25, ; as %3B")
	}
	readPlace := u.readHosts
	if u.Unix {
		readPlace = u.readSocket
	}
	if err := cmp.Or(readPlace(hosts), u.readDB()); err != nil {
		return URL{}, err
	}
	return u, nil
}

// maxSocketBytes is the longest path of a unix socket that Linux accepts.
const maxSocketBytes = 107

// readSocket makes the path the URL's only host. text is what precedes the path.
func (u *URL) readSocket(text string) error {
	switch {
	case text != "" || len(u.Path) < len("/s"):
		return errors.New("want the absolute path of the socket, after three slashes: unix:///path/to.sock")
	case len(u.Path) > maxSocketBytes:
		return fmt.Errorf("the path of a unix socket has at most %d bytes, this one has %d", maxSocketBytes, len(u.Path))
	}
	u.Hosts = []slot.Node{{Host: u.Path}}
	u.Path = ""
	return nil
}

// readDB parses the number of the database. It is the path, or what follows the
// primary's name in the path of Sentinels, or the parameter db.
func (u *URL) readDB() error {
	inPath := strings.Trim(u.Path, "/")
	if u.Sentinel && u.Fragment == "" {
		_, inPath, _ = strings.Cut(inPath, "/")
	}
	names := slices.Clone(u.Query["db"])
	if inPath != "" {
		names = append(names, inPath)
	}
	for _, name := range names {
		db, err := strconv.ParseUint(name, 10, 31)
		switch {
		case err != nil: // the text may be the rest of a password
			return errors.New("the database is not a number: want redis://host:port/3 or unix:///path/to.sock?db=3")
		case u.NamesDB && int(db) != u.DB:
			return fmt.Errorf("the URL names the databases %d and %d: want one", u.DB, db)
		}
		u.DB = int(db)
		u.NamesDB = true
	}
	return nil
}

// split divides a URL into its scheme, [user:]password@, the hosts, and the
// rest.
func split(text string) (scheme, user, hosts, rest string) {
	scheme, hosts, _ = strings.Cut(text, "://")
	if end := strings.IndexAny(hosts, "/?#"); end >= 0 {
		hosts, rest = hosts[:end], hosts[end:]
	}
	at := strings.LastIndexByte(hosts, '@') + 1
	return scheme, hosts[:at], hosts[at:], rest
}

// readUser parses [user:]password.
func (u *URL) readUser(text string) error {
	name, password, both := strings.Cut(text, ":")
	if !both {
		name, password = "", text
	}
	var errName, errPassword error
	u.Username, errName = url.PathUnescape(name)
	u.Password, errPassword = url.PathUnescape(password)
	if errName != nil || errPassword != nil { // these errors contain the text, so they are not returned
		return errEncoding
	}
	return nil
}

// readHosts parses host[:port]. For Sentinels there may be several, separated by
// commas.
func (u *URL) readHosts(text string) error {
	parts, port := []string{text}, defaultPort
	if u.Sentinel {
		parts, port = strings.Split(text, ","), defaultSentinelPort
	}
	if len(parts) > MaxSentinels {
		return fmt.Errorf("%d Sentinels: at most %d", len(parts), MaxSentinels)
	}
	for _, part := range parts {
		node := slot.Node{Host: strings.Trim(part, "[]"), Port: port}
		if host, number, err := net.SplitHostPort(part); err == nil {
			node.Host = host
			if number != "" {
				n, err := strconv.ParseUint(number, 10, 16)
				if err != nil || n == 0 { // the text may be a password, if the host is missing
					return errors.New("the port is not a number from 1 to 65535: want redis://[user:password@]host:port")
				}
				node.Port = int(n)
			}
		}
		switch {
		case node.Host == "":
			return errors.New("no host: want redis://[user:password@]host:port")
		case strings.ContainsAny(node.Host, ", []") || strings.Contains(node.Host, ":") && net.ParseIP(node.Host) == nil:
			return errors.New("the host cannot be read: want host:port, and [ ] around an IPv6 address")
		}
		u.Hosts = append(u.Hosts, node)
	}
	return nil
}

// hidden replaces text that could contain a password.
const hidden = "…"

// Redacted returns the text that names a server, without user, password and
// parameters other than db. If the URL is invalid, only its scheme remains. Other texts with
// an @ are hidden completely.
func Redacted(text string) string {
	_, known := FormOf(text)
	if !known && strings.Contains(text, "@") {
		return hidden
	} else if !known {
		return text
	}
	scheme, _, hosts, rest := split(text)
	u, err := Parse(text)
	if err != nil {
		return scheme + "://" + hidden
	}
	path, fragment, named := strings.Cut(rest, "#")
	path, _, _ = strings.Cut(path, "?")
	if u.Query.Has("db") {
		path += "?db=" + strconv.Itoa(u.DB)
	}
	if named {
		path += "#" + fragment
	}
	return scheme + "://" + hosts + path
}

// RedactedWords applies Redacted to the URLs of a command line, also to those that follow "--flag=".
func RedactedWords(words []string) (redacted []string) {
	for _, word := range words {
		flag, value := "", word
		if name, rest, found := strings.Cut(word, "="); found && strings.HasPrefix(word, "--") {
			flag, value = name+"=", rest
		}
		if strings.Contains(value, "://") {
			value = Redacted(value)
		}
		redacted = append(redacted, flag+value)
	}
	return redacted
}

// At returns the URL of another server of the same cluster, at host:port. It keeps
// TLS and the database, and has no user or password.
func (u URL) At(addr string) string {
	text := "redis://" + addr
	switch {
	case slot.IsSocket(addr):
		text = "unix://" + (&url.URL{Path: addr}).EscapedPath()
	case u.TLS:
		text = "rediss://" + addr
	}
	if u.DB != 0 {
		text += "?db=" + strconv.Itoa(u.DB)
	}
	return text
}

// RemoveSecrets strips credentials from a message, because errors from
// libraries may contain them. It removes the user and password of every Redis
// URL found in words, a command line.
func RemoveSecrets(message string, words []string) string {
	for _, word := range words {
		at := strings.LastIndexByte(word, '@')
		start := strings.Index(word, "//")
		if start < 0 || at < start {
			continue
		}
		scheme := word[strings.LastIndexAny(word[:start], " =,'\"")+1 : start]
		if !strings.HasPrefix(scheme, "redis") && !strings.HasPrefix(scheme, "valkey") && !strings.HasPrefix(scheme, "unix") {
			continue
		}
		secret := word[start+len("//") : at+1]
		quoted := strconv.Quote(secret)
		message = strings.ReplaceAll(message, secret, "")
		message = strings.ReplaceAll(message, quoted[1:len(quoted)-1], "")
	}
	return WithoutEcho(message)
}
