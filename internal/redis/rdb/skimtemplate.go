package rdb

import (
	"errors"
	"fmt"
)

// In Redis 8.10, hashes can share their field names. A file contains each set of
// names once, as a template. Each hash holds its template's id and its own
// values. A DUMP payload contains both names and values.

// maxTemplates is the largest number of templates in a file.
const maxTemplates = 1 << 20

// template reads a template, and stores the number of its fields.
func (s *Skimmer) template() {
	id, fields := s.w.count(), s.w.count()
	s.names(fields)
	if s.w.err != nil {
		return
	}
	if len(s.templates) == maxTemplates {
		s.w.fail(fmt.Errorf("more than %d templates of hashes", maxTemplates))
		return
	}
	if s.templates == nil {
		s.templates = map[uint64]uint64{}
	}
	s.templates[id] = fields
}

// names skips n field names.
func (s *Skimmer) names(n uint64) {
	for ; n > 0 && s.w.err == nil; n-- {
		s.w.skipString()
		s.countElement()
	}
}

// The two ways to store field names within the value itself.
const (
	namesPacked = 0 // a listpack
	namesPlain  = 1 // the number of names, followed by the names
)

// ownNames skips the field names stored within the value, and returns how many
// there are.
func (s *Skimmer) ownNames() (fields uint64) {
	switch form := s.w.count(); form {
	case namesPacked:
		var scratch [blobHeadBytes]byte
		head, _ := s.w.blob(&scratch)
		fields, ok := packedEntries(EncodingListpack, head)
		if !ok {
			s.w.fail(errors.New("a hash with damaged field names"))
		}
		return fields
	case namesPlain:
		fields = s.w.count()
		s.names(fields)
	default:
		s.w.fail(fmt.Errorf("a hash with field names in unknown format %d", form))
	}
	return fields
}

// templateListpack skips the names of the fields, and then does the same as
// templateListpackRef.
func (s *Skimmer) templateListpack() uint64 {
	s.ownNames()
	return s.templateListpackRef()
}

// templateListpackRef skips a listpack that holds a template id and the values,
// and returns the memory of the hash.
func (s *Skimmer) templateListpackRef() uint64 {
	bytes := s.packed(EncodingTemplateListpack, 1)
	if s.entry.Elements == 0 {
		s.w.fail(errors.New("a hash without its template's number"))
		return 0
	}
	s.entry.Elements--
	return bytes
}

// templateArray skips the values of a hash with the given number of fields, and
// returns the memory of the hash.
func (s *Skimmer) templateArray(fields uint64) uint64 {
	s.entry.Encoding, s.entry.Elements = EncodingTemplateArray, fields
	bytes := uint64(0)
	for n := fields; n > 0 && s.w.err == nil; n-- {
		bytes += pointerBytes + allocated(sdsBytes(s.w.skipString()))
		s.countElement()
	}
	return objectBytes + pointerBytes + bytes
}

// templateArrayRef skips a template id and the values, and returns
// the memory of the hash.
func (s *Skimmer) templateArrayRef() uint64 {
	id := s.w.count()
	fields, known := s.templates[id]
	if !known {
		s.w.fail(fmt.Errorf("a hash of template %d, which the file does not have", id))
	}
	return s.templateArray(fields)
}
