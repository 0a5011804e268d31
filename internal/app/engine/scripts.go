package engine

import (
	"slotbench/internal/text/shell"
	"slotbench/results"
)

// dropScripts removes the commands that repair a cluster from the errors in a record,
// if the cluster was launched. It ends with the run, so nobody could run them.
func dropScripts(rec *results.Record) {
	if !rec.Target.Launched {
		return
	}
	rec.Partial = shell.DropScript(rec.Partial)
	for i := range rec.Events {
		rec.Events[i].Error = shell.DropScript(rec.Events[i].Error)
	}
	for i := range rec.Migrations {
		rec.Migrations[i].Error = shell.DropScript(rec.Migrations[i].Error)
	}
	for i := range rec.Notices {
		rec.Notices[i].Text = shell.DropScript(rec.Notices[i].Text)
	}
	for i := range rec.Checks {
		rec.Checks[i].Text = shell.DropScript(rec.Checks[i].Text)
	}
}
