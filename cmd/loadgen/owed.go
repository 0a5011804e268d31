package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"slotbench/internal/cli"
	"slotbench/internal/endpoint"
	"slotbench/targets"
	"slotbench/targets/tend"
)

// owedFile is the name of a file in a run's folder. It lists the changes to an
// attached target that the run has not yet undone. The run removes the file
// when all changes are undone.
const owedFile = "owed.json"

// passwordVariable is the environment variable that holds the target's
// password. redis-cli reads the same variable.
const passwordVariable = "REDISCLI_AUTH"

// owed is the content of an owedFile. It holds the target's address without the
// password, and the changes that must be undone.
type owed struct {
	Target        string           `json:"target"`
	Username      string           `json:"username,omitempty"`
	Password      bool             `json:"password,omitempty"` // the target needs a password
	TLSCA         string           `json:"tls_ca,omitempty"`
	TLSCert       string           `json:"tls_cert,omitempty"`
	TLSKey        string           `json:"tls_key,omitempty"`
	TLSServerName string           `json:"tls_server_name,omitempty"`
	TLSSkipVerify bool             `json:"tls_skip_verify,omitempty"`
	AdminOffset   int              `json:"admin_port_offset,omitempty"`
	Maps          []string         `json:"map,omitempty"`
	Changes       *tend.RunChanges `json:"changes"`
}

// keepOwed makes a run record its changes to an attached target in a file in
// the given folder. The run records each change before it makes the change. So
// "loadgen repair" can undo all changes, however the run ends.
func (s *setup) keepOwed(folder string) error {
	p := s.program
	p.debts.Undo.Reset()
	p.records.Store(true)
	p.owedPath = ""
	if !s.attached() {
		return nil
	}
	path, err := filepath.Abs(filepath.Join(folder, owedFile))
	if err != nil {
		return err
	}
	if _, err := os.Stat(path); err == nil {
		return misusef("%s lists what another run left on %s: restore that first: %s", folder, s.shown(), repairCommand(path))
	}
	tls, err := absoluteFiles(s.tls)
	if err != nil {
		return err
	}
	file := owed{
		Target: s.shown(), AdminOffset: s.adminOffset, Maps: s.maps,
		TLSCA: tls.CA, TLSCert: tls.Cert, TLSKey: tls.Key, TLSServerName: tls.ServerName, TLSSkipVerify: tls.SkipVerify,
	}
	if u, err := endpoint.Parse(s.target); err == nil {
		file.Username, file.Password = u.Username, u.Password != ""
	}
	p.owedPath, p.owedPassword = path, file.Password
	p.debts.Undo.Keep = func(c *tend.RunChanges) error {
		if c.Empty() {
			p.tellOwed(nil)
			return removeFile(path)
		}
		file.Changes = c
		err := writeJSON(path, &file)
		p.tellOwed(&file)
		return err
	}
	return nil
}

// tellOwed sends the list of changes to the agents. They undo the changes if
// this process ends unexpectedly.
func (p *program) tellOwed(file *owed) {
	if p.crew == nil {
		return
	}
	var text []byte
	if file != nil {
		text, _ = json.Marshal(file) // can't fail, since writeJSON has already encoded the same value
	}
	p.crew.Owe(text)
}

func removeFile(path string) error {
	if err := os.Remove(path); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

// readOwed reads an owedFile, and also returns its path. The given path may
// also be the folder that contains the file.
func readOwed(path string) (*owed, string, error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		path = filepath.Join(path, owedFile)
	}
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, path, misusef("%s: there is no such file; a run leaves it only if something has to be restored", path)
	}
	if err != nil {
		return nil, path, err
	}
	file, err := parseOwed(text)
	if err != nil {
		return nil, path, misusef("%s: %w", path, err)
	}
	return file, path, nil
}

func parseOwed(text []byte) (*owed, error) {
	var file owed
	var raw struct {
		Changes json.RawMessage `json:"changes"`
	}
	err := errors.Join(json.Unmarshal(text, &file), json.Unmarshal(text, &raw))
	if err != nil {
		return nil, fmt.Errorf("it does not list the changes of a run: %w", err)
	}
	file.Changes, err = tend.ReadRunChanges(raw.Changes)
	return &file, err
}

// open connects to the target, through the first of its servers that answers.
func (f *owed) open(ctx context.Context) (targets.Cluster, error) {
	password := os.Getenv(passwordVariable)
	if f.Password && password == "" {
		return nil, misusef("the target %s wants a password: export %s=…", f.Target, passwordVariable)
	}
	return f.attach(ctx, password, cli.TLS{
		CA: f.TLSCA, Cert: f.TLSCert, Key: f.TLSKey, ServerName: f.TLSServerName, SkipVerify: f.TLSSkipVerify,
	})
}

// attach connects to the target as open does, but with a password and
// certificates. The file does not hold these.
func (f *owed) attach(ctx context.Context, password string, secrets cli.TLS) (targets.Cluster, error) {
	if !f.Password {
		password = ""
	}
	scheme, host, _ := strings.Cut(f.Target, "://")
	behind := ""
	if end := strings.IndexAny(host, "/#"); end >= 0 {
		host, behind = host[:end], host[end:]
	}
	user := ""
	if f.Username != "" || f.Password {
		user = url.UserPassword(f.Username, password).String() + "@"
	}
	hosts := []string{host} // if the target has Sentinels, its address lists all of them
	if !strings.Contains(scheme, "sentinel") {
		for _, s := range f.Changes.Servers {
			hosts = append(hosts, s.Addr)
		}
	}
	var first error
	for _, host := range hosts {
		target := scheme + "://" + user + host + behind
		o := &targetOptions{target: target, anyState: true, tls: secrets}
		o.adminOffset, o.maps = f.AdminOffset, f.Maps
		cluster, err := o.attach(ctx)
		if err == nil {
			return cluster, nil
		}
		first = cmp.Or(first, err)
	}
	return nil, first
}

// leftBehind prints which changes a run has left on the target, and the command
// that undoes them. It returns false if there are none.
func (p *program) leftBehind() (left bool) {
	for _, part := range p.parts {
		left = part.leftBehind() || left
	}
	lines := p.debts.Lines()
	for _, line := range lines {
		fmt.Fprintln(p.stderr, "loadgen: left behind:", line)
	}
	changes := p.debts.Undo.Changes()
	if changes.Empty() || p.owedPath == "" {
		return left || len(lines) > 0
	}
	for _, line := range changes.Lines() {
		fmt.Fprintln(p.stderr, "loadgen: left behind:", line)
	}
	also := ""
	if p.owedPassword {
		also = ", with the password in " + passwordVariable
	}
	fmt.Fprintf(p.stderr, "loadgen: to restore it%s:\n%s\n", also, repairCommand(p.owedPath))
	return true
}

// repairCommand returns the command line that repairs a target. It works in any
// folder.
func repairCommand(path string) string {
	self, err := os.Executable()
	if err != nil {
		self = os.Args[0]
	}
	return shellWord(self) + " repair " + shellWord(path)
}

// shellWord quotes a text so that a shell reads it as one word.
func shellWord(word string) string {
	if plainWord.MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

// plainWord matches a word that needs no quotes in a shell.
var plainWord = regexp.MustCompile(`^[\w/.+:@%=,-]+$`)
