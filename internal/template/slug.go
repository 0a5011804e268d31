package template

import (
	"slices"
	"strings"
)

// A slug is a text of several words, such as red-shoes in
// category:red-shoes-17. gatherSlugs joins templates that differ only in the
// words of slugs. It does so only if there are more such templates than a place
// may have words. A template with a notable part of their keys or bytes stays
// separate. Words at the beginning of keys also stay.
func gatherSlugs(all []*Template) []*Template {
	groups := map[string][]*Template{}
	for _, t := range all {
		if _, text := slugged(t.Pieces); text != t.Text {
			groups[text] = append(groups[text], t)
		}
	}
	gone := map[*Template]bool{}
	var joined []*Template
	for _, text := range sortedWords(groups) {
		group := groups[text]
		if len(group) <= laterWords {
			continue
		}
		keys, bytes := uint64(0), uint64(0)
		for _, t := range group {
			keys, bytes = keys+t.Keys, bytes+t.Bytes
		}
		var one *Template
		for _, t := range group {
			if t.Keys > keys/frequentPart || t.Bytes > bytes/frequentPart {
				continue
			}
			gone[t] = true
			if one == nil {
				one = &Template{Text: text, Stats: t.Stats}
				one.Pieces, _ = slugged(t.Pieces)
			} else {
				one.Stats.Merge(&t.Stats)
			}
		}
		if one != nil {
			joined = append(joined, one)
		}
	}
	return append(joined, slices.DeleteFunc(all, func(t *Template) bool { return gone[t] })...)
}

// slugged returns the pieces of a template with a wildcard in place of each
// word of a slug. It also returns the text of these pieces.
func slugged(pieces []Piece) (all []Piece, text string) {
	var segment []Piece // the pieces since the last delimiter other than - and _
	first, slug := true, false
	add := func(p Piece) {
		text += p.Text
		if last := len(all) - 1; last >= 0 && !p.Wild && !all[last].Wild {
			all[last].Text += p.Text
		} else {
			all = append(all, p)
		}
	}
	end := func() {
		for _, p := range segment {
			if slug && !first && !p.Wild && !isMinor[p.Text[0]] {
				p = Piece{Text: "<word>", Wild: true, Class: Word, Least: len(p.Text), Most: len(p.Text)}
			}
			add(p)
		}
		segment, slug = segment[:0], false
	}
	for _, p := range pieces {
		if p.Wild {
			segment = append(segment, p)
			continue
		}
		for rest := p.Text; rest != ""; {
			cut := strings.IndexFunc(rest, func(r rune) bool { return r < 128 && (isDelimiter[r] || isMinor[r]) })
			switch {
			case cut < 0:
				cut = len(rest)
				segment = append(segment, Piece{Text: rest})
			case cut > 0:
				segment = append(segment, Piece{Text: rest[:cut]})
			case isMinor[rest[0]]:
				cut, slug = 1, true
				segment = append(segment, Piece{Text: rest[:1]})
			default:
				cut = 1
				end()
				first = false
				add(Piece{Text: rest[:1]})
			}
			rest = rest[cut:]
		}
	}
	end()
	return all, text
}
