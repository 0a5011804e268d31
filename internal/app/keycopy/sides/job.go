// Package sides opens the two sides of a copy, whatever their kind, and names its
// log. internal/app/keycopy does the copying. If the source is an append-only file,
// it launches the server that loads the file.
package sides

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"slotbench/internal/app/keycopy"
	"slotbench/internal/app/run/rundir"
	"slotbench/internal/app/run/system"
	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/text/shell"
	"slotbench/targets/nodes"
	"slotbench/targets/redis"
)

// Job describes a copy.
type Job struct {
	Source  Source
	Target  string // the URL of running servers
	Options keycopy.Options
	TLS     endpoint.TLS
	Maps    endpoint.AddressRules
	Binary  string // the server that loads an append-only file; "": an installed one
	// SourceLogin and TargetLogin apply where a side's URL has no user or password.
	SourceLogin, TargetLogin endpoint.Credentials
	// CommandLine serves the commands in refusals.
	CommandLine shell.Line
	// Watch is called when keys begin to flow, and end when they have stopped.
	Watch func() (end func())
}

// Run opens both sides, copies, and closes them. Once the copy has begun, it
// returns a report even if there is an error.
func (j *Job) Run(ctx context.Context) (_ *Report, err error) {
	files, err := j.inventory(ctx)
	if err != nil {
		return nil, err
	}
	defer files.Close()
	defer func() { err = files.Error(err) }()
	target, closeTarget, err := j.connect(ctx, j.Target, j.TargetLogin, false)
	if err != nil {
		return nil, fmt.Errorf("target: %w", err)
	}
	defer func() { err = errors.Join(err, closeTarget()) }()
	source, closeSource, err := j.openSource(ctx, files)
	if err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	defer func() { _ = closeSource() }() // all data have been copied by then, so an error does not matter
	options := j.Options
	options.CommandLine = keycopy.CommandLine{Words: j.CommandLine, LacksPassword: strings.Contains(j.Source.URL+j.Target, "@")}
	if j.Source.snapshot == nil {
		options.DefaultLog = fmt.Sprintf("copy-%s-%s.jsonl", firstNodeName(source.Names()), firstNodeName(keycopy.Running(target).Names()))
	}
	if options.Backup, err = files.Provenance(); err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	r := &Report{Source: strings.Join(source.Names(), " "), Target: endpoint.Redacted(j.Target), Began: time.Now(), DryRun: options.DryRun}
	r.told = options.Tell != nil
	if j.Source.URL != "" {
		r.Source = endpoint.Redacted(j.Source.URL)
	} else if len(files.Saves) > 1 {
		r.Source = j.Source.name()
	}
	end := j.Watch()
	summary, err := keycopy.Copy(ctx, source, target, options)
	end()
	if summary == nil {
		return nil, err
	}
	if err != nil && ctx.Err() != nil && summary.Log != "" {
		err = fmt.Errorf("%w; to resume, start the same command again (%s records what was written)", err, summary.Log)
	}
	r.finish(summary, err)
	r.Notices = slices.Concat(r.Notices, files.Notices.Serious(), files.Description())
	files.Rename(r.Notices)
	return r, err
}

// openSource returns the source, and a function that closes it.
func (j *Job) openSource(ctx context.Context, files *backupfiles.Inventory) (_ keycopy.Source, end func() error, err error) {
	nothing := func() error { return nil }
	switch s := j.Source; {
	case s.snapshot != nil:
		return s.snapshot, nothing, nil
	case s.IsFile():
		return j.openBackup(ctx, files)
	}
	from, end, err := j.connect(ctx, j.Source.URL, j.SourceLogin, true)
	if err != nil {
		return nil, nil, err
	}
	return keycopy.Running(from), end, nil
}

// connect finds the nodes of the cluster at a URL. If the URL names Sentinels, the
// connections follow the primary that these choose. With onlyReads, the server may be a replica.
func (j *Job) connect(ctx context.Context, url string, login endpoint.Credentials, onlyReads bool) (_ *nodes.Nodes, end func() error, err error) {
	options, err := system.AttachOptions(j.TLS, j.Maps)
	if err != nil {
		return nil, nil, err
	}
	options.Credentials = login
	options.Replicas = onlyReads
	options.OneReplica = onlyReads
	n, err := redis.Connect(ctx, url, options)
	if err != nil {
		return nil, nil, err
	}
	if form, _ := endpoint.FormOf(url); !form.Sentinel {
		return n, n.Close, nil
	}
	following, err := redis.Over(n, url, options)
	if err != nil {
		return nil, nil, err
	}
	return n, func() error {
		err := n.Close()
		_ = following.Close(context.WithoutCancel(ctx)) // the copy has ended, and its result is known
		return err
	}, nil
}

// firstNodeName returns the part of a log's file name that identifies a source
// or target. It is the first node in alphabetical order, so it does not depend
// on which nodes own the slots now.
func firstNodeName(names []string) string { return rundir.FileName(slices.Min(names)) }
