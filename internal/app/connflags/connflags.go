// Package connflags declares the flags with which both programs connect to running
// servers: TLS, credentials and address mapping. It opens no connection.
package connflags

import (
	"github.com/spf13/pflag"

	"slotbench/internal/redis/endpoint"
)

// RegisterTLS adds the flags --tls-… to f.
func RegisterTLS(f *pflag.FlagSet, o *endpoint.TLS) {
	f.StringVar(&o.CA, "tls-ca", "", "`file` with the certificates to trust (default: the system's)")
	f.StringVar(&o.Cert, "tls-cert", "", "`file` with the client's certificate")
	f.StringVar(&o.Key, "tls-key", "", "`file` with the client's key")
	f.StringVar(&o.ServerName, "tls-server-name", "", "`name` to send as SNI and to expect in every certificate (default: a node's hostname, or the URL's host)")
	f.BoolVar(&o.SkipVerify, "tls-skip-verify", false, "accept any certificate")
}

// RegisterMap adds the --map flag to f.
func RegisterMap(f *pflag.FlagSet, m *endpoint.AddressRules, cluster string) {
	f.StringArrayVar((*[]string)(m), "map", nil,
		"map an address that "+cluster+" announces to a reachable one, `announced=reachable`, "+
			"each a host or host:port; may be repeated")
}

// RegisterCredentials adds the flags --user and --password-file to f.
func RegisterCredentials(f *pflag.FlagSet, c *endpoint.Credentials) {
	f.StringVar(&c.User, "user", "", "`name` of the user who logs in at running servers (default: the URL's, or the default user)")
	RegisterPasswordFile(f, c)
}

// RegisterPasswordFile adds the flag --password-file to f.
func RegisterPasswordFile(f *pflag.FlagSet, c *endpoint.Credentials) {
	f.Var(&passwordFile{to: c}, "password-file",
		"`file` with the password of running servers (default: the URL's, or the variable "+endpoint.PasswordVariable+")")
}

// RegisterSentinelPasswordFile adds the flag --sentinel-password-file to f.
func RegisterSentinelPasswordFile(f *pflag.FlagSet, c *endpoint.Credentials) {
	f.Var(&passwordFile{to: c}, "sentinel-password-file", "`file` with the Sentinels' own password (default: the server's, if they ask for one)")
}

// passwordFile is the value of a flag such as --password-file. It reads the file at once.
type passwordFile struct {
	path     string
	to       *endpoint.Credentials
	replaced bool // the flag has named another file before
}

func (p *passwordFile) String() string { return p.path }
func (p *passwordFile) Type() string   { return "string" }

// Set implements pflag.Value.
func (p *passwordFile) Set(path string) (err error) {
	p.replaced = p.replaced || p.path != "" && p.path != path
	p.path = path
	*p.to, err = p.to.WithPasswordFile(path)
	return err
}

// NamesTwoPasswordFiles reports whether --password-file was given with different files. Only the last counts.
func NamesTwoPasswordFiles(f *pflag.FlagSet) bool {
	return f.Lookup("password-file").Value.(*passwordFile).replaced
}

// Files returns the paths of the passwords, certificates and keys that the given flags name.
func Files(f *pflag.FlagSet) (paths []string) {
	for _, name := range []string{"password-file", "sentinel-password-file", "tls-ca", "tls-cert", "tls-key"} {
		if f.Changed(name) {
			paths = append(paths, f.Lookup(name).Value.String())
		}
	}
	return paths
}

// AccessWords returns the given flags that another command needs to connect to the same
// servers. None of them holds a secret.
func AccessWords(f *pflag.FlagSet, tls endpoint.TLS, maps endpoint.AddressRules) (words []string) {
	for _, name := range []string{"user", "password-file", "tls-ca", "tls-cert", "tls-key", "tls-server-name"} {
		if f.Changed(name) {
			words = append(words, "--"+name, f.Lookup(name).Value.String())
		}
	}
	if tls.SkipVerify {
		words = append(words, "--tls-skip-verify")
	}
	for _, rule := range maps {
		words = append(words, "--map", rule)
	}
	return words
}
