package keyset

import (
	"context"
	"os"
	"slices"
	"sync/atomic"

	"slotbench/internal/base/unpack"
)

// surveyInputs finds out whether the operations come from a MONITOR log, and
// whether another input lists the keys. The log then adds only its operations,
// since its keys would otherwise count twice. It also compares the logs, and
// chooses among the inputs that have the same keys.
func (o *Options) surveyInputs(ctx context.Context, inputs []string) {
	o.opsFromLog = o.Monitor > 0 || o.CountFor > 0
	if o.Format == Auto || o.Format == Monitor {
		o.logs = CheckLogs(ctx, slices.DeleteFunc(slices.Clone(inputs), func(name string) bool { return o.Inventory.SaveAt(name) != nil }))
	}
	o.preferPrimaries(ctx, inputs)
	for _, name := range inputs {
		switch save := o.Inventory.SaveAt(name); {
		case IsLive(name):
			o.keysListed = o.keysListed || !o.MonitorOnly
		case len(inputs) == 1:
		case save != nil && save.Log() == nil && save.Header().Version > 0 && (o.Format == Auto || o.Format == RDB):
			o.noteFormat(RDB)
			o.dumps[name] = true
			o.sharded[name] = save.Header().Dragonfly.Shards > 0
		default:
			o.noteFormat(formatOf(ctx, name, *o))
		}
	}
}

// logsFirst returns the inputs with the MONITOR logs in front.
func (o *Options) logsFirst(ctx context.Context, inputs []string) []string {
	var logs, others []string
	for _, name := range inputs {
		if formatOf(ctx, name, *o) == Monitor {
			logs = append(logs, name)
		} else {
			others = append(others, name)
		}
	}
	return append(logs, others...)
}

// noteFormat records that there is an input of this format.
func (o *Options) noteFormat(f Format) {
	o.opsFromLog = o.opsFromLog || f == Monitor
	o.keysListed = o.keysListed || f.listsKeys()
}

// listsKeys reports whether a file of this format has each key of a keyspace once.
func (f Format) listsKeys() bool {
	return slices.Contains([]Format{RDB, AOF, CSV, TSV, JSON, JSONList, Lines, RESP, Numbered, Answers}, f)
}

// formatOf returns the format of a file. It returns Auto if the input cannot be
// read, or can be read only once.
func formatOf(ctx context.Context, name string, o Options) (format Format) {
	info, err := os.Stat(name)
	switch {
	case name == "-" || err != nil:
		return Auto
	case !info.Mode().IsRegular():
		return Auto
	}
	o.Progress = new(atomic.Int64)
	ctx, enough := context.WithCancel(ctx)
	defer enough()
	_ = eachFile(ctx, member{name: name}, &o, func(p member, file *unpack.File) error { // the real reading reports errors
		defer enough() // the first file of an archive stands for all
		in, err := open(p, file, &o)
		if err == nil {
			defer in.close()
			if format = in.note.Format; format == RDB && p.name == name {
				o.dumps[name] = true
				if dump, hasKeys := in.header(); hasKeys {
					o.sharded[name] = dump.Dragonfly.Shards > 0
				}
			}
		}
		return err
	})
	return format
}
