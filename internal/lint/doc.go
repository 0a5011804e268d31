// Package lint holds the tests of rules for the whole repository: which package may import
// which, the Go examples, the codes of notices, the documentation, and the build for macOS.
// It has no code for other packages.
package lint
