// Package newmetric tests the steps for a new metric in the comment of package assess. It is a
// package of its own, since the metric that it adds would change the reports of other tests.
package newmetric
