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
	if save := o.Inventory.SaveAt(name); save != nil && len(save.Log()) > 0 && save.Log()[0] != name {
		log := newOplog()
		log.changes = &changeLog{keys: aof.NewKeyspace(), files: save.Log()}
		return lists.Map(save.Log(), func(file string) member { return member{file, log} })
	}
	return []member{{name: name}}
}
