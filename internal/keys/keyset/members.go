package keyset

import (
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/aof"
)

// member is one file of an input. Files of the same append-only log share an
// oplog.
type member struct {
	name string
	log  *oplog
}

// membersOf returns the files to read for an input: those that it lists if it is a
// manifest, or else the input itself.
func (o *Options) membersOf(name string) []member {
	for _, save := range o.Inventory.Saves {
		if files := save.Log(); save.Path() == name && len(files) > 0 && files[0] != name {
			log := newOplog()
			log.changes = &changeLog{keys: aof.NewKeyspace(), files: files}
			return lists.Map(files, func(file string) member { return member{file, log} })
		}
	}
	return []member{{name: name}}
}
