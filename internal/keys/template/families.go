package template

import (
	"bytes"
	"cmp"
	"hash/maphash"
	"slices"
	"strings"

	"slotbench/internal/base/lists"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/redis/rdb"
)

// MaxFamilies is the maximum number of families. Beyond it, families are merged
// by replacing the words at the same position in their names with *.
const MaxFamilies = 1 << 13

// Family holds the totals of the keys whose names have the same form. For
// example, cart:17:items and cart:18:items have the form cart:*:items.
type Family struct {
	Name             string // with * for each id, such as cart:*:items
	Keys, Bytes, Ops uint64
	KeyBytes         uint64 // the total length of the key names
	// Forever and ForeverBytes count the keys that never expire. Dated
	// counts the keys whose time to live is known.
	Forever, ForeverBytes, Dated uint64
	Type                         rdb.Kind // of the keys; None if unknown or if they differ
	Largest                      uint64   // bytes of the largest key

	mixed bool // the keys have several types
}

// indexed is an entry in the hash table of Families. It stores a name's hash
// instead of the name. With MaxFamilies names, a collision occurs only once in
// 10^11 runs.
type indexed struct {
	hash  uint64
	place int // 1 + the index in Families.list; 0: the entry is free
}

// Join adds the totals of another family.
func (f *Family) Join(o *Family) {
	if f.Keys+f.Ops == 0 {
		f.Type = o.Type
	}
	f.addType(o.Type)
	f.mixed = f.mixed || o.mixed
	f.Keys += o.Keys
	f.Bytes = lists.AddUp(f.Bytes, o.Bytes)
	f.Ops = lists.AddUp(f.Ops, o.Ops)
	f.KeyBytes += o.KeyBytes
	f.Forever += o.Forever
	f.ForeverBytes = lists.AddUp(f.ForeverBytes, o.ForeverBytes)
	f.Dated += o.Dated
	f.Largest = max(f.Largest, o.Largest)
}

// addType adds the type of a key.
func (f *Family) addType(t rdb.Kind) {
	if t != f.Type {
		f.Type, f.mixed = rdb.None, true
	}
}

// Families sums up keys by the form of their names, in one pass and bounded
// memory. It is several times faster than a Miner, but collects less about each
// family. It must not be used by several goroutines at once. Instead, each
// goroutine needs its own Families, and Join adds them up.
type Families struct {
	nameFolder
	seed    maphash.Seed
	index   []indexed // a hash table with open addressing
	list    []Family
	prefix  string                 // only keys with this prefix are counted
	sampled bool                   // some keys are a sample, and each stands for several others
	found   int                    // 1 + the index in f.list of the family that f.find last returned
	recent  [recentFamilies]uint32 // 1 + the index in f.list of each recently found family
}

// NewFamilies returns an empty Families. It counts only the keys that begin
// with prefix, and omits the prefix from family names. A * in the prefix
// matches an id.
func NewFamilies(prefix string) *Families {
	return &Families{seed: maphash.MakeSeed(), index: make([]indexed, 256), prefix: prefix}
}

// Add adds a key, or an operation on one.
func (f *Families) Add(key *keyset.Key) {
	text := key.Text
	if f.prefix != "" {
		length := prefixLength(text, f.prefix)
		if length < 0 {
			return
		}
		text = text[length:]
	}
	family := f.familyOf(text)
	if family.Keys+family.Ops == 0 {
		family.Type = key.Kind
	}
	if key.Kind != family.Type && !family.mixed {
		family.addType(key.Kind)
	}
	f.sampled = f.sampled || key.Count > 1
	family.Keys += key.Count
	family.Ops += key.Ops
	family.KeyBytes += uint64(len(key.Text)) * key.Count
	if key.HasTTL {
		family.Dated++
		if key.TTL == keyset.NoTTL {
			family.Forever++
			family.ForeverBytes = lists.AddUp(family.ForeverBytes, key.Bytes)
		}
	}
	if key.HasBytes {
		family.Bytes = lists.AddUp(family.Bytes, key.Bytes)
		family.Largest = max(family.Largest, key.Bytes)
	}
}

// recentFamilies is the number of families that familyOf can find without
// folding a name, which is slow.
const recentFamilies = 64

// familyOf returns the family of a key. Most keys end in a colon and a number,
// such as cart:17. For such a key, familyOf first looks up the part before the
// number among the recent families.
func (f *Families) familyOf(key []byte) *Family {
	head := len(key)
	for head > 0 && key[head-1]-'0' <= 9 {
		head--
	}
	if head < 2 || head == len(key) || key[head-1] != ':' {
		return f.find(f.fold(key))
	}
	recent := &f.recent[(int(key[0])+3*int(key[head-2])+7*head)%recentFamilies]
	if at := int(*recent); at > 0 && at <= len(f.list) {
		if one := &f.list[at-1]; len(one.Name) == head+1 && one.Name[head] == '*' && one.Name[:head] == string(key[:head]) {
			return one
		}
	}
	family := f.find(f.fold(key))
	*recent = uint32(f.found)
	return family
}

// prefixLength returns the length of the part of a key that matches the prefix,
// or -1 if the key does not begin with the prefix. A * in the prefix stands for
// an id.
func prefixLength(key []byte, prefix string) int {
	at := 0
	for i := range len(prefix) {
		switch {
		case prefix[i] == '*' && (at == len(key) || key[at] != '*'):
			from := at
			for at < len(key) && (i+1 == len(prefix) || key[at] != prefix[i+1]) && byteKinds[key[at]] != majorByte {
				at++
			}
			if at == from {
				return -1
			}
		case at == len(key) || key[at] != prefix[i]:
			return -1
		default:
			at++
		}
	}
	return at
}

// find returns the family with the given folded name (one in which * replaces
// each id), adding the family if necessary.
func (f *Families) find(name []byte) *Family {
	hash := maphash.Bytes(f.seed, name)
	at := f.at(hash)
	f.found = at.place
	if f.found > 0 {
		return &f.list[f.found-1]
	}
	if len(f.list) == MaxFamilies {
		name = bytes.Clone(name) // folding reuses its memory
		f.makeRoom()
		return f.find(f.fold(name)) // the name may be shorter now, since makeRoom folds more words
	}
	f.list = append(f.list, Family{Name: string(name)})
	f.found = len(f.list)
	*at = indexed{hash, f.found}
	if 2*len(f.list) > len(f.index) {
		f.reindex(2 * len(f.index))
	}
	return &f.list[f.found-1]
}

// at returns the entry with the given hash, or the free entry where the hash belongs.
func (f *Families) at(hash uint64) *indexed {
	mask := uint64(len(f.index) - 1)
	for at := hash & mask; ; at = (at + 1) & mask {
		if p := &f.index[at]; p.hash == hash || p.place == 0 {
			return p
		}
	}
}

func (f *Families) reindex(length int) {
	f.index = make([]indexed, length)
	for i := range f.list {
		hash := maphash.String(f.seed, f.list[i].Name)
		*f.at(hash) = indexed{hash, i + 1}
	}
}

// Join adds other Families with the same prefix.
func (f *Families) Join(o *Families) {
	f.sampled = f.sampled || o.sampled
	f.joinAll(o.list)
}

func (f *Families) joinAll(families []Family) {
	for i := range families {
		f.find(f.fold([]byte(families[i].Name))).Join(&families[i])
	}
}

// AddTemplates adds the templates that a Miner has found.
func (f *Families) AddTemplates(templates []*Template) {
	for _, t := range templates {
		family := Family{
			Name: t.folded(), Keys: t.Keys, Bytes: t.Bytes, Ops: t.Ops, KeyBytes: t.KeyBytes,
			Forever: t.TTLs[keyset.NoTTL], ForeverBytes: t.TTLBytes[keyset.NoTTL], Largest: t.exampleBytes,
		}
		for kind, keys := range t.Kinds {
			if keys > 0 && family.Type == rdb.None && !family.mixed {
				family.Type = rdb.Kind(kind)
			} else if keys > 0 {
				family.addType(rdb.Kind(kind))
			}
		}
		if !t.HasBytes {
			family.Bytes, family.Largest = 0, 0
		}
		if t.HasTTLs {
			family.Dated = t.Keys
		}
		if length := prefixLength([]byte(family.Name), f.prefix); length >= 0 {
			f.find(f.fold([]byte(family.Name[length:]))).Join(&family)
		}
	}
}

// folded returns the text of a template with * for each wildcard.
func (t *Template) folded() string {
	var text strings.Builder
	for _, p := range t.Pieces {
		if p.Wild {
			text.WriteByte('*')
		} else {
			text.WriteString(p.Text)
		}
	}
	return text.String()
}

// Sampled reports whether the numbers are estimates from a sample of the keys.
func (f *Families) Sampled() bool { return f.sampled }

// List returns the families, heaviest first: by bytes, and then by keys. If a
// position in the names has too many distinct words, List first replaces them
// with *.
func (f *Families) List() []Family {
	f.foldWords(firstWords, laterWords)
	slices.SortFunc(f.list, func(a, b Family) int {
		return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(b.Keys, a.Keys), cmp.Compare(b.Ops, a.Ops), strings.Compare(a.Name, b.Name))
	})
	f.reindex(len(f.index))
	return f.list
}

// makeRoom merges families until at most MaxFamilies/2 are left, by replacing
// more and more words in their names with *.
func (f *Families) makeRoom() {
	for first, later := firstWords, laterWords; len(f.list) > MaxFamilies/2; first, later = first/2, later/2 {
		if first == 0 { // the names have no common forms
			f.joinLighter()
			return
		}
		f.foldWords(first, later)
	}
}

// joinLighter joins the lighter half of the families into one.
func (f *Families) joinLighter() {
	slices.SortFunc(f.list, func(a, b Family) int { return cmp.Or(cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(b.Keys, a.Keys)) })
	rest := Family{Name: Other}
	kept := f.list[:0]
	for i := range f.list {
		if i < MaxFamilies/2 && f.list[i].Name != Other {
			kept = append(kept, f.list[i])
		} else {
			rest.Join(&f.list[i])
		}
	}
	f.list = append(kept, rest)
	f.reindex(len(f.index))
}

// branch is a position in the names of families, with the words that occur
// there. The branches form a tree.
type branch struct {
	words map[string]*branch // keyed by the word and the delimiters that follow it
	total Family
}

// foldWords replaces words with * at each position that has too many distinct
// words. The argument first is the limit for the first position, and later is
// the limit for all others.
func (f *Families) foldWords(first, later int) {
	root := &branch{}
	for i := range f.list {
		at, name := root, f.list[i].Name
		splits := splitsOf([]byte(name))
		root.total.Join(&f.list[i])
		for name != "" {
			_, end := wordEnd(name, splits)
			at, name = at.child(name[:end]), name[end:]
			at.total.Join(&f.list[i])
		}
	}
	if !f.foldPlace(root, "", first, later) {
		return
	}
	old := f.list
	f.list = make([]Family, 0, len(old))
	clear(f.index)
	f.joinAll(old)
}

func (p *branch) child(word string) *branch {
	if p.words == nil {
		p.words = map[string]*branch{}
	}
	if p.words[word] == nil {
		p.words[word] = &branch{}
	}
	return p.words[word]
}

// join adds the words of another branch.
func (p *branch) join(o *branch) {
	p.total.Join(&o.total)
	for word, next := range o.words {
		p.child(word).join(next)
	}
}

// wordEnd returns the length of the first word of a name, both without (bare)
// and with (end) the delimiters that follow it.
func wordEnd(name string, splits uint8) (bare, end int) {
	for bare < len(name) && byteKinds[name[bare]]&splits == 0 {
		bare++
	}
	end = bare
	for end < len(name) && byteKinds[name[end]]&splits != 0 {
		end++
	}
	return bare, end
}

// WordAt returns the word at a position of a family's name, with the delimiters
// after it. The brace of a hash tag is a word of its own, so that cart: and
// cart:{ have the first word in common.
func WordAt(name string, at int) string {
	_, end := wordEnd(name[at:], splitsOf([]byte(name)))
	if brace := strings.IndexByte(name[at:at+end], '{'); brace > 0 {
		end = brace
	}
	return name[at : at+end]
}

// foldPlace replaces the words at a position with * if their number exceeds the
// limit most. It then does the same for the following positions, using the
// argument later as the limit. It reports whether it replaced any words.
func (f *Families) foldPlace(p *branch, before string, most, later int) (changed bool) {
	if len(p.words) > most {
		changed = true
		if f.folded == nil {
			f.folded = map[string]*keptWords{}
		}
		f.folded[before] = p.keepWords(before == "", most)
		words := p.words
		p.words = nil
		for word, next := range words {
			bare, _ := wordEnd(word, majorByte)
			if bare == len(word) {
				bare, _ = wordEnd(word, splitsOf([]byte(word)))
			}
			folded := f.foldWord([]byte(before+word[:bare]), len(before))
			p.child(string(folded[len(before):]) + word[bare:]).join(next)
		}
	}
	for word, next := range p.words {
		changed = f.foldPlace(next, before+word, later, later) || changed
	}
	return changed
}

// keepWords chooses the words at a position that are not replaced with *: those
// that account for a notable share of the position's keys or bytes.
func (p *branch) keepWords(first bool, most int) *keptWords {
	w, stems, part := &keptWords{words: map[string]bool{}}, map[string]bool{}, uint64(frequentDivisor)
	if first {
		part = firstWordDivisor
	}
	for word, next := range p.words {
		bare, _ := wordEnd(word, majorByte)
		if next.total.Keys > p.total.Keys/part || next.total.Bytes > p.total.Bytes/part {
			w.words[word[:bare]] = true
		}
		if at := strings.IndexAny(word, "-_"); at > 0 {
			stems[word[:at]] = true
		}
	}
	w.stem = first && len(stems) > 0 && len(stems) <= most/8
	return w
}
