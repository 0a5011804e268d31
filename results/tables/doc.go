// Package tables holds the cells, words and columns of CSV that the reports of runs and of experiments
// share. An experiment keeps its own rows and tables in its package.
package tables
