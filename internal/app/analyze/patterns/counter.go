package patterns

import (
	"encoding/json"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/partfile"
	"slotbench/internal/keys/prefixtree"
	"slotbench/internal/keys/template"
	"slotbench/internal/redis/resp"
)

// Counter counts keys by kind, from keysets and from part files.
type Counter struct {
	Prefix    string // the value of --prefix; it may be in quotes with escapes, as reports print it
	collector *prefixtree.Collector
}

func (k *Counter) open() *prefixtree.Collector {
	if k.collector == nil {
		k.collector = prefixtree.New(k.plainPrefix())
	}
	return k.collector
}

// plainPrefix returns the prefix without quotes and escapes.
func (k *Counter) plainPrefix() string {
	if text, ok := resp.Unquote(nil, []byte(k.Prefix)); ok {
		return string(text)
	}
	return k.Prefix
}

// Collector returns what was counted.
func (k *Counter) Collector() *prefixtree.Collector { return k.open() }

// Survey returns the visitor for one reading goroutine.
func (k *Counter) Survey() func(*keyset.Key) { return k.open().NewCounter().Add }

// sectionField names the kinds within the templates of a part. There, earlier
// releases ignore them, and can still read the part.
const sectionField = "kinds"

// VisitPart adds the kinds of keys in a part file. If an earlier release wrote
// it, they are derived from its templates.
func (k *Counter) VisitPart(f *partfile.File) error {
	if f.Templates == nil { // a part of slot statistics, or without names
		return nil
	}
	var fields map[string]json.RawMessage
	if err := partfile.Decode(f.Templates, &fields); err != nil {
		return err
	}
	if fields[sectionField] == nil {
		miner, err := template.FromSection(f.Templates)
		if err == nil {
			k.open().AddTemplates(miner.Templates())
		}
		return err
	}
	var section prefixtree.Section
	if err := partfile.Decode(fields[sectionField], &section); err != nil {
		return err
	}
	return k.open().AddSection(&section)
}

// AddToPart adds the kinds to a part file that has its templates.
func (k *Counter) AddToPart(f *partfile.File) (err error) {
	var fields map[string]json.RawMessage
	if err = partfile.Decode(f.Templates, &fields); err != nil {
		return err
	}
	if fields[sectionField], err = partfile.Encode(k.open().Section()); err != nil {
		return err
	}
	f.Templates, err = partfile.Encode(fields)
	return err
}
