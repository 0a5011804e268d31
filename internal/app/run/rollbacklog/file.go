// Package rollbacklog keeps the file that lists what a run has changed on an attached
// target, and repairs a target from that file. targets/admin decides how each change
// is undone.
package rollbacklog

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"slotbench/internal/app"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/app/run/system"
	"slotbench/internal/base/lists"
	"slotbench/internal/base/outfile"
	"slotbench/internal/redis/endpoint"
	"slotbench/targets"
	"slotbench/targets/admin"
)

// FileName is the name of the undo file in a run's folder. It lists the
// changes to an attached target that the run has not yet undone. The run
// removes the file when all changes are undone.
const FileName = "owed.json"

// PasswordVariable is the environment variable that holds the target's
// password. redis-cli reads the same variable.
const PasswordVariable = endpoint.PasswordVariable

// File is the content of an undo file. It holds the target's address
// without the password, and the changes that must be undone.
type File struct {
	Target        string            `json:"target"`
	Username      string            `json:"username,omitempty"`
	Password      bool              `json:"password,omitempty"` // the target needs a password
	SentinelUser  string            `json:"sentinel_username,omitempty"`
	TLSCA         string            `json:"tls_ca,omitempty"`
	TLSCert       string            `json:"tls_cert,omitempty"`
	TLSKey        string            `json:"tls_key,omitempty"`
	TLSServerName string            `json:"tls_server_name,omitempty"`
	TLSSkipVerify bool              `json:"tls_skip_verify,omitempty"`
	AdminOffset   int               `json:"admin_port_offset,omitempty"`
	AddressOnly   bool              `json:"address_only,omitempty"`
	Maps          []string          `json:"map,omitempty"`
	Changes       *admin.RunChanges `json:"changes"`

	// Login and SentinelLogin hold the passwords that were given for a repair. They are never stored.
	Login         endpoint.Credentials `json:"-"`
	SentinelLogin endpoint.Credentials `json:"-"`
}

// For returns the undo file of a run on an attached system, without any changes.
func For(o *system.Options) (*File, error) {
	tls, err := o.TLS.Absolute()
	if err != nil {
		return nil, err
	}
	file := &File{
		Target: o.Redacted(), AdminOffset: o.AdminOffset, Maps: o.Maps, AddressOnly: o.AddressOnly,
		TLSCA: tls.CA, TLSCert: tls.Cert, TLSKey: tls.Key, TLSServerName: tls.ServerName, TLSSkipVerify: tls.SkipVerify,
	}
	if u, err := endpoint.Parse(o.Target); err == nil {
		file.Username = cmp.Or(u.Username, o.Credentials.User)
		file.Password = u.Password != "" || o.Credentials.HasPassword()
		if sentinels, err := u.Sentinels(); err == nil {
			file.SentinelUser = sentinels.Username
		}
	}
	return file, nil
}

// Write replaces an undo file atomically. Only its owner may read it, since a rollback after
// a crash needs the whole undo commands of events, which may hold secrets.
func (f *File) Write(path string) error {
	text, err := json.MarshalIndent(f, "", "  ")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return fmt.Errorf("run folder: %w", err)
	}
	return outfile.Write(path, append(text, '\n'), 0o600)
}

// Remove removes an undo file, if it exists.
func Remove(path string) error {
	if err := os.Remove(path); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

// Read reads an undo file, and also returns its path. The given path
// may also be the folder of the run, or that of its experiment.
func Read(path string) (*File, string, error) {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		if path, err = fileOf(path); err != nil {
			return nil, "", err
		}
	}
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, path, app.Usagef("%s: there is no such file; a run leaves it only if something has to be restored", path)
	}
	if err != nil {
		return nil, path, err
	}
	file, err := Parse(text)
	if err != nil {
		return nil, path, app.Usagef("%s: %w", path, err)
	}
	return file, path, nil
}

// PreloadFolder holds the undo files for the keys that all runs of a comparison share.
const PreloadFolder = "preloads"

// Paths returns what to Read for a repair of path. A comparison that has preloaded its
// systems has an undo file for each, and perhaps one for a run.
func Paths(path string) []string {
	if len(filesBelow(filepath.Join(path, PreloadFolder))) == 0 {
		return []string{path}
	}
	if own := filepath.Join(path, FileName); rundir.IsFile(own) {
		return append([]string{own}, filesBelow(path)...)
	}
	return filesBelow(path)
}

// fileOf returns the path of the undo file that a folder stands for. The file may not exist.
func fileOf(dir string) (string, error) {
	own := filepath.Join(dir, FileName)
	if rundir.IsFile(own) {
		return own, nil
	}
	switch below := filesBelow(dir); len(below) {
	case 0:
		return own, nil
	case 1:
		return below[0], nil
	default:
		return "", app.Usagef("%d runs in %s have left something behind; repair each of them:\n%s",
			len(below), dir, strings.Join(lists.Map(below, RepairCommand), "\n"))
	}
}

// filesBelow returns the undo files in the subfolders of dir, sorted by name. The deepest
// are those of pilots, as in EXPERIMENT/pilots/A.
func filesBelow(dir string) (paths []string) {
	for _, depth := range []string{"*/", "*/*/", "*/*/*/"} {
		names, _ := fs.Glob(os.DirFS(dir), depth+FileName) // can't fail, since the pattern is valid
		for _, name := range names {
			paths = append(paths, filepath.Join(dir, name))
		}
	}
	slices.Sort(paths)
	return paths
}

// Parse parses the content of an undo file.
func Parse(text []byte) (*File, error) {
	var file File
	var raw struct {
		Changes json.RawMessage `json:"changes"`
	}
	err := errors.Join(json.Unmarshal(text, &file), json.Unmarshal(text, &raw))
	if err != nil {
		return nil, fmt.Errorf("it does not list the changes of a run: %w", err)
	}
	file.Changes, err = admin.ReadRunChanges(raw.Changes)
	return &file, err
}

// open connects to the target, through the first of its servers that answers.
func (f *File) open(ctx context.Context) (targets.Cluster, error) {
	if f.Password && !f.Login.HasPassword() && endpoint.EnvironmentPassword() == "" {
		return nil, app.Usagef("the system %s requires a password: export %s=…, or use --password-file FILE",
			f.Target, PasswordVariable)
	}
	return f.Attach(ctx, f.Login, endpoint.TLS{
		CA: f.TLSCA, Cert: f.TLSCert, Key: f.TLSKey, ServerName: f.TLSServerName, SkipVerify: f.TLSSkipVerify,
	})
}

// Attach connects to the target as open does, but with the password and TLS
// settings supplied by the caller.
func (f *File) Attach(ctx context.Context, login endpoint.Credentials, secrets endpoint.TLS) (targets.Cluster, error) {
	login.User = f.Username
	login.Sentinel = new(f.SentinelLogin)
	login.Sentinel.User = f.SentinelUser
	u, err := endpoint.Parse(f.Target)
	if err != nil {
		return nil, fmt.Errorf("target URL: %w", err)
	}
	o := system.Options{Target: f.Target, AnyState: true, Credentials: login, TLS: secrets, AdminOffset: f.AdminOffset, Maps: f.Maps}
	o.AddressOnly = f.AddressOnly
	if f.Changes.Standalone != nil {
		return attachStandalone(ctx, o, *f.Changes.Standalone)
	}
	urls := []string{f.Target} // if the target has Sentinels, its address lists all of them
	if !u.Sentinel {
		for _, s := range f.Changes.Servers {
			urls = append(urls, u.At(s.Addr))
		}
	}
	var first error
	for _, url := range urls {
		o.Target = url
		cluster, err := o.Attach(ctx)
		if err == nil {
			return cluster, nil
		}
		first = cmp.Or(first, err)
	}
	return nil, first
}

// attachStandalone connects to the server that a run used, or to its successor. If the
// target's host name leads to neither, it tries the address that the name had in the run.
func attachStandalone(ctx context.Context, o system.Options, used targets.Identity) (targets.Cluster, error) {
	cluster, err := attachIfRelated(ctx, o, used)
	old, notIP := netip.ParseAddrPort(used.Addr)
	if err == nil || notIP != nil || len(o.Hosts()) == 0 || o.Hosts()[0].Addr() == used.Addr {
		return cluster, err
	}
	o.ResolveTo = old.Addr()
	if cluster, again := attachIfRelated(ctx, o, used); again == nil {
		return cluster, nil
	}
	return nil, err
}

// attachIfRelated connects to the target, unless its server is unrelated to the run's.
func attachIfRelated(ctx context.Context, o system.Options, used targets.Identity) (targets.Cluster, error) {
	cluster, err := o.Attach(ctx)
	if err != nil {
		return nil, err
	}
	var now targets.Identity
	if server, ok := cluster.(targets.Identifier); ok {
		now, err = server.Identify(ctx)
	}
	if err == nil && now.KinshipTo(used) != targets.OtherServer {
		return cluster, nil
	}
	if err == nil || errors.Is(err, errors.ErrUnsupported) {
		err = fmt.Errorf("nothing was changed: %s leads to a server that is not known to be the run's or its replica; the run used %s (run_id %s): "+
			`repeat the repair when that server answers there, or set "target" in %s to its present URL; `+
			`if you know that the new server has the old one's data, delete "standalone" from that file`,
			o.Redacted(), used.Addr, cmp.Or(used.RunID, "unknown"), FileName)
	}
	return nil, errors.Join(err, cluster.Close(ctx))
}
