package rdb

import (
	"errors"
	"fmt"
	"io"
	"strings"
)

// Reader reads the keys of a file with their values. For each key, call Next
// and then Read. A Reader supports versions up to NewestRedis and NewestValkey.
// If the file contains something that a Value can't hold, the Reader returns an
// error that names it, so that no data is lost silently.
type Reader struct {
	s      Skimmer
	unread bool // the value of the last key was not read yet
}

// NewReader returns a Reader that reads from in. If sums is set, it verifies the
// checksum of the file.
func NewReader(in io.Reader, sums bool) *Reader {
	return &Reader{s: Skimmer{w: window{in: in, summing: sums}, whole: true}}
}

// Info returns the file's metadata, as far as it has been read.
func (r *Reader) Info() Info { return r.s.info }

// Offset returns the number of bytes read so far.
func (r *Reader) Offset() int64 { return r.s.Offset() }

// Rest returns the data after the end of the file: first the bytes in held,
// which have already been read, and then the rest of the stream. Call it after
// Next has returned io.EOF.
func (r *Reader) Rest() (held []byte, in io.Reader) { return r.s.Rest() }

// Next returns the next key and its kind, or io.EOF at the end of the file. The
// Entry is valid until the next call. Kind is the only field that describes the
// value. Any error other than io.EOF is a *FormatError.
func (r *Reader) Next() (*Entry, error) {
	if r.unread {
		if err := r.Read(new(Value)); err != nil {
			return nil, err
		}
	}
	e, err := r.s.Next()
	if errors.Is(err, io.EOF) {
		if sum, right := r.s.Checksum(); r.s.w.summing && !right && r.s.info.Version >= checksumVersion {
			r.s.start = r.s.w.offset() - doubleBytes
			r.s.w.fail(fmt.Errorf("the file is damaged: its checksum %016x does not match its contents", sum))
			return nil, r.s.failure()
		}
	}
	r.unread = err == nil
	return e, err
}

// Read reads the value of the last key. Any error is a *FormatError. Some old
// servers wrote collections without elements. For these, Read returns no error
// and v.Len() is 0, unless v.Large has received the collection.
func (r *Reader) Read(v *Value) error {
	r.unread = false
	t, w := r.s.keptType, &r.s.w
	l := layoutOf(t, r.s.version())
	v.reset(t, l.kind)
	if l.walk == nil {
		return r.Fail(r.s.unknown("value type", byte(t)))
	}
	l.walk(w, (*collector)(v))
	w.dropLargeBuffers()
	if w.err != nil {
		return r.s.failure()
	}
	if len(v.ends) > 0 || v.tooLong {
		if err := v.finish(); err != nil {
			return r.Fail(err)
		}
	}
	return nil
}

// Fail ends reading because the caller can't use the last key. It returns err as
// a *FormatError with the position of the key.
func (r *Reader) Fail(err error) error {
	r.s.w.fail(err)
	return r.s.failure()
}

// refuses reports whether an opcode introduces data that would be lost. If so,
// it sets an error.
func (s *Skimmer) refuses(op byte) bool {
	w := &s.w
	switch op {
	case opFunction:
		code := w.string()
		w.fail(fmt.Errorf("the function library %q cannot be loaded: functions are not supported", libraryName(code)))
	case opKeyFlags:
		w.fail(errors.New("a key with Dragonfly's flags (STICK, memcached) cannot be loaded"))
	case opModuleAux:
		id := w.count()
		w.fail(fmt.Errorf("data of the module %q cannot be loaded: modules are not supported", moduleName(id)))
	case opCommand: // opTemplate has the same number; its hashes are refused later
		if s.info.Product == Redis {
			return false
		}
		w.fail(errors.New("the file has commands that arrived while it was written, which cannot be loaded"))
	case opKeyMeta: // opSlotImport has the same number
		if s.info.Product == Valkey {
			return false
		}
		w.fail(errors.New("a module's key metadata cannot be loaded: modules are not supported"))
	default:
		return false
	}
	return true
}

// libraryName returns the name in the first line of a library, which has the
// form #!lua name=mylib.
func libraryName(code []byte) string {
	line, _, _ := strings.Cut(string(code[:min(len(code), maxErrorKeyBytes)]), "\n")
	for word := range strings.FieldsSeq(line) {
		if name, ok := strings.CutPrefix(word, "name="); ok {
			return name
		}
	}
	return line
}

// moduleName returns the name of a module's type. The upper 54 bits of its id
// hold nine characters of six bits.
func moduleName(id uint64) string {
	const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
	var name [9]byte
	id >>= 10
	for i := len(name) - 1; i >= 0; i-- {
		name[i] = letters[id&63]
		id >>= 6
	}
	return string(name[:])
}
