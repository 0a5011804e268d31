package template

import (
	"cmp"
	"slices"

	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/keytoken"
	"slotbench/internal/redis/slot"
)

// The limits of a Miner.
const (
	MaxNodes   = 1 << 14 // above this many nodes, the limit on words per place is lowered
	MaxShapes  = 1 << 10 // maximum number of distinct sequences of delimiters
	firstWords = 512     // maximum number of words at the beginning of keys
	laterWords = 24      // maximum number of words in any other place
	fullFactor = 2       // at this many times MaxNodes, the tree is full: keys that need a new node are only counted
)

// If a place in the tree has too many words, it gets a wildcard for them. A
// word remains a literal if it has at least frequentKeys keys, and at least one
// in frequentDivisor of the place's keys. At the beginning of keys, one in
// firstWordDivisor is enough. New words there can also become literals later. At
// most maxTrials of them are on trial for that, and there are at most maxKept
// literals.
const (
	frequentDivisor  = 16
	firstWordDivisor = 512
	frequentKeys     = 64
	largeDivisor     = 4 // a word with at least one in largeDivisor of the place's bytes also remains
	maxTrials        = 32
	maxKept          = 2 * firstWords
)

// Miner finds templates. It must not be used by several goroutines at once.
// Instead, each goroutine needs its own Miner, and Join combines them.
type Miner struct {
	// Owner maps each CRC16 to a node of a cluster, numbered from 0 to
	// Owners-1, or to -1 for none. If Owner is not nil, the Miner counts the
	// keys of each template by owner.
	Owner  func(crc uint16) int
	Owners int
	// Spread makes the Miner record the slots and hash tags of each template's
	// keys. If more than maxSpreads templates have many keys, it does so only
	// for maxSpreads of them. It also records the classes of their values.
	Spread bool

	room       int // number of Spreads that may still become large
	shapes     map[string]*node
	nodes      int
	nextShrink int    // shrink runs again when there are more nodes than this
	words      [2]int // maximum number of distinct words at the beginning of keys, and in later places
	other      Stats  // totals of keys that did not fit into the tree
	tokens     keytoken.Tokens
}

// New returns an empty Miner.
func New() *Miner {
	return &Miner{room: maxSpreads, shapes: map[string]*node{}, words: [2]int{firstWords, laterWords}}
}

// node is a place in the tree. It represents all keys that begin with the
// tokens on the path to it.
type node struct {
	class keytoken.Class
	wild  bool // whether the node is a wildcard; if not, it is the word in text
	width int  // for a wildcard of identifiers: their length if it is typical, otherwise 0
	text  string
	stem  string // for Int: the letters that precede every number

	keys             uint64 // number of keys and operations
	epochs, days     uint64 // for Int: how many of the numbers look like Unix timestamps, and like dates
	mixed            uint64 // for Word: words with digits
	least, most      int    // smallest and largest length of the tokens
	promoted, allHex bool
	trial            bool   // whether the word is on trial, because it may turn out to be frequent
	trials           int    // number of the node's words that are on trial
	spent            uint64 // for a word on trial: number of new words that counted against it
	words            map[string]*node
	wilds            []*node
	leaf             *Stats
}

// commonWidth returns the length of an identifier if it is typical for its
// class, and 0 otherwise. Each typical length gets its own wildcard.
func commonWidth(class keytoken.Class, length int) int {
	if class == keytoken.Hex && length <= 128 && length%8 == 0 {
		return length
	}
	return 0
}

// Add adds a key, or an operation on one.
func (m *Miner) Add(k *keyset.Key) {
	m.tokens.Split(k.Text)
	hashed, tagged := slot.Tag(k.Text)
	if !tagged {
		hashed = k.Text
	}
	crc, owner := slot.CRC16(hashed), -1
	if m.Owner != nil {
		owner = m.Owner(crc)
	}
	leaf := m.leafOf()
	if leaf == nil {
		leaf = &m.other
	}
	leaf.add(k, crc, tagged, owner, m.Owners)
	if tagged && k.Count > 0 {
		leaf.Parts.Add(hashed)
	}
	if m.Spread && k.Count > 0 {
		if leaf.Spread == nil {
			leaf.Spread = &Spread{}
		}
		leaf.Spread.add(crc, hashed, tagged, &m.room)
		leaf.Classes.add(k, crc, tagged)
	}
	if m.nodes > max(MaxNodes, m.nextShrink) {
		m.shrink()
		m.nextShrink = m.nodes + MaxNodes/16
	}
}

// Mark adds a number to the Marks of the template that a key will belong to.
func (m *Miner) Mark(key []byte, number int) {
	m.tokens.Split(key)
	leaf := cmp.Or(m.leafOf(), &m.other)
	if !leaf.seen {
		leaf.add(&keyset.Key{Text: key}, 0, false, -1, 0)
	}
	leaf.Marks = append(leaf.Marks, number)
}

// leafOf returns the totals of the template for the current key. It returns nil
// if the tree is full.
func (m *Miner) leafOf() *Stats {
	at := m.shapes[string(m.tokens.Shape)]
	if at == nil {
		if len(m.shapes) >= MaxShapes || m.full() {
			return nil
		}
		at = m.newNode()
		m.shapes[string(m.tokens.Shape)] = at
	}
	at.keys++
	for i := range m.tokens.List {
		t := &m.tokens.List[i]
		next := at.child(t, i)
		if next == nil {
			if m.full() {
				return nil
			}
			next = m.grow(at, t, i)
		}
		next.note(t)
		at = next
	}
	if at.leaf == nil {
		at.leaf = &Stats{}
	}
	return at.leaf
}

func (m *Miner) full() bool { return m.nodes >= fullFactor*MaxNodes }

func (m *Miner) newNode() *node {
	m.nodes++
	return &node{}
}

// child returns the child of a node that represents a token. It returns nil if
// there is none yet.
func (n *node) child(t *keytoken.Token, depth int) *node {
	if t.Class == keytoken.Word {
		if next := n.words[string(t.Text)]; next != nil || !n.promoted || depth == 0 && len(n.words) < maxKept {
			return next
		}
	}
	return n.wildOf(t.Class, commonWidth(t.Class, len(t.Text)))
}

func (n *node) wildOf(class keytoken.Class, width int) *node {
	for _, w := range n.wilds {
		if w.class == class && w.width == width {
			return w
		}
	}
	return nil
}

// grow creates the child of a node for a token. If the node already has too
// many words, it gets a wildcard for words first.
func (m *Miner) grow(at *node, t *keytoken.Token, depth int) *node {
	if t.Class == keytoken.Word && !at.promoted && len(at.words) >= m.words[min(depth, 1)] {
		m.promote(at)
		if next := at.child(t, depth); next != nil {
			return next
		}
	}
	next := m.newNode()
	next.class, next.allHex = t.Class, true
	if t.Class == keytoken.Word && at.promoted && depth == 0 {
		next.trial = m.startTrial(at)
	}
	if t.Class == keytoken.Word && (!at.promoted || next.trial) {
		next.text = string(t.Text)
		at.addWord(next)
		return next
	}
	next.wild, next.width = true, commonWidth(t.Class, len(t.Text))
	at.wilds = append(at.wilds, next)
	return next
}

// addWord adds the child for a word.
func (n *node) addWord(child *node) {
	if n.words == nil {
		n.words = map[string]*node{}
	}
	n.words[child.text] = child
	if child.trial {
		n.trials++
	}
}

// note records the properties of a token.
func (n *node) note(t *keytoken.Token) {
	if n.keys == 0 {
		n.least = len(t.Text)
	}
	n.keys++
	n.least, n.most = min(n.least, len(t.Text)), max(n.most, len(t.Text))
	switch {
	case t.Class == keytoken.Int:
		if keytoken.IsEpoch(t.Text) {
			n.epochs++
		}
		if keytoken.IsCompactDate(t.Text) {
			n.days++
		}
	case t.Class == keytoken.Word && (n.wild || n.allHex):
		chars := keytoken.CharsOf(t.Text)
		n.allHex = n.allHex && chars.Only(keytoken.HexDigit)
		if chars.Has(keytoken.Digit) {
			n.mixed++
		}
	}
}

// Template is a pattern in the names of keys, with the totals of its keys.
type Template struct {
	Text string // such as user:<int>, or Other
	// Pieces holds the literals and wildcards in order.
	Pieces []Piece
	Stats
}

// Other is the text of the template for keys that did not fit into the tree.
const Other = "<other>"

// Piece is a part of a template: a literal, or a wildcard.
type Piece struct {
	Text        string // text of a literal, or name of a wildcard, such as <int>
	Wild        bool
	Class       keytoken.Class
	Mixed       bool // for Word: whether many of the names contain digits, as random ones do
	Least, Most int  // smallest and largest length of the wildcard's texts

	stem string // literal before the wildcard, only used by newTemplate
}

// Templates returns the templates in descending order of key count. It changes
// the tree, so no key may be added afterwards.
func (m *Miner) Templates() []*Template {
	var all []*Template
	for _, shape := range sortedWords(m.shapes) {
		n := m.shapes[shape]
		m.correctClasses(n)
		all = n.templates(shape, nil, all)
	}
	if m.other.seen {
		all = append(all, &Template{Text: Other, Stats: m.other})
	}
	all = gatherSlugs(gatherStrays(all))
	slices.SortStableFunc(all, func(a, b *Template) int {
		return cmp.Or(cmp.Compare(b.Keys, a.Keys), cmp.Compare(b.Ops, a.Ops), cmp.Compare(a.Text, b.Text))
	})
	return all
}
