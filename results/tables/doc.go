// Package tables holds the rows and tables of migrate, operate, gossip, capacity and
// calibrate. They lie apart from their experiments only because results/report has
// released functions that forward to them, and may import no application. It has aliases
// of the rows, whose fields and methods therefore stay; other names may change. A new
// experiment keeps its rows and tables in its own package, and uses only the cells that
// all summaries share.
package tables
