package main

import (
	"slices"

	"github.com/spf13/pflag"

	"slotbench/internal/cli"
	"slotbench/internal/keyset"
	"slotbench/targets/redis"
)

// liveFlags holds the flags for reading running servers.
type liveFlags struct {
	sample, db  int
	replication bool
	exact       bool
	tls         cli.TLS
	maps        cli.AddressRules

	access keyset.Access // set by parseAccess
}

// everyDB is the value of --db for all databases.
const everyDB = -1

func (l *liveFlags) add(f *pflag.FlagSet) {
	f.IntVar(&l.sample, "sample", keyset.DefaultSample, "on running servers, measure one key in this many (MEMORY USAGE, TYPE, PTTL)")
	f.BoolVar(&l.exact, "exact", false, "on running servers, measure every key, as --sample 1 does")
	f.IntVar(&l.db, "db", everyDB, "read only this database of running servers, RDB and append-only files (-1: all)")
	f.BoolVar(&l.replication, "replication", false, "read the dumps that running servers send to replicas, from all primaries at once, instead of SCAN")
	l.maps.Register(f, "a cluster")
	l.tls.Register(f)
}

// validate checks the flags, and that they fit the inputs.
func (l *liveFlags) validate(f *faults, inputs []string) {
	if l.sample < 1 {
		f.addf("--sample %d: want 1 or more", l.sample)
	}
	if l.db < everyDB || l.db > keyset.MaxDB {
		f.addf("--db %d: want the number of a database, or %d for all", l.db, everyDB)
	}
	if err := l.parseAccess(); err != nil {
		f.addf("%w", err)
	} else if l.tls != (cli.TLS{}) && !slices.ContainsFunc(inputs, redis.IsTLS) {
		f.addf("--tls-… flags need a URL that begins with rediss://")
	}
}

// parseAccess sets the options for connecting to running servers.
func (l *liveFlags) parseAccess() (err error) {
	if l.access.TLS, err = l.tls.Config(); err == nil {
		l.access.Reach, err = l.maps.Reach()
	}
	return err
}
