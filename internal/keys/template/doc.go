// Package template finds the patterns in the names of keys. Keys that differ only in
// numbers, ids and names get the same template, such as cart:{<uuid>}:items. It
// needs a single pass and limited memory. It prints nothing and opens nothing.
//
// Package prefixtree finds patterns too. A template says more: the class and the
// length of each wildcard, and how its keys spread over slots, which is enough to
// generate such keys. But which keys it holds may depend on their order.
//
// # Design
//
// A Miner builds a tree, first by the delimiters of a key and then by its tokens, as
// Drain does for logs (He et al., ICWS 2017). Package keytoken finds the tokens.
//
//	T:T:T ─┬─ cart ── <int> ── items      cart:17:items
//	       └─ login ─┬─ admin ── fails    login:admin:fails
//	                 └─ <word> ── fails   login:alice:fails, login:bob:fails, …
//
// Ids become wildcards at once. Words remain literals until a node has too many
// different ones. Then one wildcard replaces the infrequent words, and their subtrees
// are joined (join.go). If the tree grows too large, the limit on words is lowered.
// Each leaf has the totals of its keys (stats.go, spread.go).
//
// A single token may get the wrong class: by chance, a hash has only digits. Once
// all keys are known, tidy.go corrects the classes, and gather.go joins the templates
// that such chance has split. part.go stores a tree in a summary file.
//
// An Anonymizer (anonymize.go) replaces the ids and names in keys. It keeps their
// shapes (shape.go) and hash slots (keepslot.go).
//
// # Invariants
//
//   - Each key counts in exactly one template. If it fits into no leaf, that is Other.
//   - All paths below a shape have as many nodes as the shape has tokens, and only
//     their last nodes have totals.
//   - Joining nodes or Miners adds their totals, and loses no key.
//   - Memory is bounded: the tree stops growing at fullFactor times MaxNodes nodes, and at
//     MaxShapes shapes.
package template
