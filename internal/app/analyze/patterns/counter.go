package patterns

import (
	"encoding/json"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/partfile"
	"slotbench/internal/keys/prefixtree"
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

// VisitPart adds the kinds of keys in a part file.
func (k *Counter) VisitPart(f *partfile.File) error {
	if f.Kinds == nil {
		return k.deriveKinds(f)
	}
	var section prefixtree.Section
	if err := partfile.Decode(f.Kinds, &section); err != nil {
		return err
	}
	return k.open().AddSection(&section)
}

// Section returns the section of a part file that holds the kinds.
func (k *Counter) Section() (json.RawMessage, error) { return partfile.Encode(k.open().Section()) }
