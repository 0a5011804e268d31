package prefixtree

import (
	"cmp"
	"slices"
	"strings"

	"slotbench/internal/base/dist"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/keytoken"
	"slotbench/internal/keys/template"
	"slotbench/internal/redis/rdb"
)

// AddTemplates adds the keys of templates, which do not tell their databases.
func (c *Collector) AddTemplates(templates []*template.Template) {
	c.forgetDatabases()
	for _, t := range templates {
		c.addTemplate(t)
	}
}

// addTemplate adds the keys of a template, and returns the hash of one of the
// forms that they have.
func (c *Collector) addTemplate(t *template.Template) (hash uint64) {
	text, own := formOf(t)
	all := sums{largest: t.LargestBytes()}
	all.amount = [amounts]uint64{keys: t.Keys, size: t.Bytes, ops: t.Ops, nameBytes: t.KeyBytes, guessed: t.Estimated}
	if !t.HasBytes {
		all.amount[size], all.largest = 0, 0
	}
	if e := t.BytesError() / dist.Normal95; e > 0 {
		all.variance = e * e
	}
	lost := t.Text == template.Other // its keys are missing from any of the rows
	for m := range loads {
		if lost {
			c.table.quantum[m] += float64(all.amount[m]) / (deviations * deviations) // see marginOf
		}
	}
	if t.HasTTLs {
		own.life = expiring
	}
	if forever := t.TTLs[keyset.NoTTL]; forever > 0 && forever >= t.Keys {
		own.life = endless
	} else if forever > 0 {
		var some sums
		some.amount[keys], some.amount[size] = forever, min(t.TTLBytes[keyset.NoTTL], all.amount[size])
		all.amount[keys] -= forever
		all.amount[size] -= some.amount[size]
		c.addForm(text, traits{own.kind, endless, own.id}, &some, lost)
	}
	return c.addForm(text, own, &all, lost)
}

// formOf returns the form of a template's keys, and their traits as far as they
// have the same.
func formOf(t *template.Template) (text []byte, own traits) {
	if t.Text == template.Other {
		return []byte(template.Other), own
	}
	for _, p := range t.Pieces {
		switch {
		case len(text) >= maxFormBytes:
		case !p.Wild:
			text, _ = keytoken.Fold(text, []byte(p.Text))
		case p.Class == keytoken.Word:
			text = append(text, valueMark)
		case p.Class == keytoken.Bytes:
			text = append(text, binaryMark)
		case len(text) == 0 || !isMark(text[len(text)-1]):
			text = append(text, idMark)
			own.id = idClassOf(p.Class)
		}
	}
	if kind := slices.Index(t.Kinds[:], t.Keys); kind >= 0 && t.Keys > 0 {
		own.kind = rdb.Kind(kind)
	}
	return text, own
}

// Gather joins the templates that are one key pattern, but which a Miner has
// told apart by their values: names with and without dots, slugs of several
// lengths, or ids that happen to look like words. Up to three templates that
// differ only in their wildcards stay apart. The templates must not be used afterwards.
func Gather(templates []*template.Template) (gathered []*template.Template) {
	c := New("")
	byForm := map[uint64][]*template.Template{}
	for _, t := range templates {
		hash := c.addTemplate(t)
		byForm[hash] = append(byForm[hash], t)
	}
	tree := c.Tree()
	for _, r := range tree.leaves(nil, tree.Rows, 0) {
		var members []*template.Template
		for _, at := range r.forms {
			members = append(members, byForm[tree.table.forms[at.form].hash]...)
		}
		gathered = append(gathered, joinTemplates(r, members)...)
	}
	slices.SortFunc(gathered, func(a, b *template.Template) int {
		return cmp.Or(cmp.Compare(b.Keys, a.Keys), cmp.Compare(b.Ops, a.Ops), cmp.Compare(a.Text, b.Text))
	})
	return gathered
}

// joinTemplates returns the templates of one row: either one, or all as they are.
func joinTemplates(r *Row, members []*template.Template) []*template.Template {
	slices.SortFunc(members, func(a, b *template.Template) int {
		return cmp.Or(cmp.Compare(b.Keys, a.Keys), cmp.Compare(a.Text, b.Text))
	})
	fewKindsOfIDs := len(members) <= maxVariants && !strings.ContainsRune(r.form, valueMark)
	if len(members) <= 1 || fewKindsOfIDs {
		return members
	}
	one := members[0]
	if one.Keys*100 < r.Keys*99 {
		one.Text, one.Pieces = commonText(r.form, members), nil
	}
	for _, t := range members[1:] {
		one.Merge(&t.Stats)
	}
	return members[:1]
}

// commonText returns the text of a template for a form. An id gets the name of
// the wildcard that most keys have after the same text, or before it.
func commonText(form string, members []*template.Template) string {
	var text strings.Builder
	for i := range len(form) {
		switch form[i] {
		case valueMark:
			text.WriteString("<word>")
		case binaryMark:
			text.WriteString("<bytes>")
		case restMark:
			text.WriteString("<rest>")
		case idMark:
			text.WriteString(wildcardBetween(members[0].Text, text.String(), form[i+1:]))
		default:
			text.WriteByte(form[i])
		}
	}
	return text.String()
}

// wildcardBetween returns the wildcard of a template that follows the given
// text, or else the one that the given end of a form follows.
func wildcardBetween(text, before, after string) string {
	if rest, ok := strings.CutPrefix(text, before); ok && strings.HasPrefix(rest, "<") {
		if end := strings.IndexByte(rest, '>'); end > 0 && strings.HasPrefix(rest[end+1:], after[:min(1, len(after))]) {
			return rest[:end+1]
		}
	}
	if head, ok := strings.CutSuffix(text, ">"+after); ok && strings.Contains(head, "<") {
		return head[strings.LastIndexByte(head, '<'):] + ">"
	}
	return "<id>"
}
