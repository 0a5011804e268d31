// Package lint holds the tests of rules for the whole repository: which package may import
// which, what the public packages expose, the codes of notices, the documentation, and the
// build for macOS. It has no code for other packages.
//
// If an exported name of a public package leads to an internal type, export an alias of that type.
// TestPublicAPINamesItsTypes finds those that are missing, and testdata/othermodule is a program that
// uses the packages from another module.
package lint
