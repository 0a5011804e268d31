// Package testbed runs every command that takes a URL on a cluster as users have it
// (internal/redis/peer/staging). The package has only tests.
//
// A row of the table gets a cluster of its own, and a user with the rights that
// docs/reference/managed-services.md lists. Besides its own checks, every row demands that
//
//   - what it counts is the same on a bare local system,
//   - the application loses no write, and gets no error that a dry run has not named,
//   - keys, slots, roles and settings are as before.
//
// CI runs each row once, on the variant that the row names. "scripts/trials staging" runs all
// rows on all variants and servers, every preset, and the times that dry runs announce.
// PROGRAMS=FOLDER tries other builds of the programs.
package testbed
