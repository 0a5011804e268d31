package patterns

import (
	"slotbench/internal/keys/partfile"
	"slotbench/internal/keys/template"
)

// deriveKinds adds the keys of a part without kinds. The first releases wrote only templates.
func (k *Counter) deriveKinds(f *partfile.File) error {
	if f.Templates == nil { // a part of slot statistics, or without names
		return nil
	}
	miner, err := template.FromSection(f.Templates)
	if err == nil {
		k.open().AddTemplates(miner.Templates())
	}
	return err
}
