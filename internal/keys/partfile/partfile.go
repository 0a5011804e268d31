// Package partfile reads and writes parts: files with the sums that analyze
// computed for the keys on one machine, so that another machine can add them up
// (partfile/FIELDS.md). The package handles the fields that all parts have, and
// the encoding of numbers and strings, but not the meaning of the sums. It does
// not open files.
package partfile

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"

	"slotbench/internal/base/buildinfo"
)

// Version is the newest format version, and the one that Write produces. Read
// accepts every version from 1 up to Version, and package partupgrade converts them.
const Version = 3

// MaxBytes is the largest size of an uncompressed part. The parts that analyze
// writes are at most a quarter as large.
const MaxBytes = 32 << 20

// File is a part. Sums, Templates, Top and Kinds are sections in JSON.
type File struct {
	Version int    `json:"slotbench_part"` // must be the first field, because IsPart searches for it
	MadeBy  string `json:"made_by"`        // version of slotbench
	// Digest identifies the part. It is a hash of the fields after it.
	Digest string `json:"digest"`
	// MergedFrom holds the digests of the parts that were added up into this
	// one.
	MergedFrom []string `json:"merged_from,omitempty"`
	// NamesLeftOut means that the names of keys and hash tags were removed on
	// purpose. Numbered means that ids are not hashes of names, but numbers that
	// are only valid within this part.
	NamesLeftOut bool            `json:"names_left_out,omitempty"`
	Numbered     bool            `json:"ids_are_numbers,omitempty"`
	Recipe       Recipe          `json:"recipe"`
	Sums         json.RawMessage `json:"sums"`
	Templates    json.RawMessage `json:"templates,omitempty"`
	Top          json.RawMessage `json:"top,omitempty"`
	Kinds        json.RawMessage `json:"kinds,omitempty"`
}

// Recipe describes how sums were computed. Only sums with the same Recipe can
// be added.
type Recipe struct {
	Flags  string `json:"flags,omitempty"`  // flags that selected keys, such as --type hash, or ""
	Sample int    `json:"sample,omitempty"` // on running servers, one key in this many was measured; 0 without running servers
	// Cluster means that dumps were treated as coming from cluster nodes, where
	// keys take more memory up to Redis 7.2.
	Cluster bool `json:"cluster,omitempty"`
	// PicksSlots means that Flags leave out whole slots, so that these are not missing.
	PicksSlots bool `json:"picks_slots,omitempty"`
}

const prefix = `{"slotbench_part":`

// IsPart reports whether an uncompressed file begins like a part.
func IsPart(head []byte) bool { return bytes.HasPrefix(head, []byte(prefix)) }

// Encode returns a section as JSON.
func Encode(section any) (json.RawMessage, error) {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(section); err != nil {
		return nil, err
	}
	return bytes.TrimSuffix(text.Bytes(), []byte{'\n'}), nil
}

// digest returns a hash of the part's content, without Version and MadeBy.
func (f *File) digest() (string, error) {
	head := *f
	head.Version = 0
	head.MadeBy = ""
	head.Digest = ""
	head.Sums = nil
	head.Templates = nil
	head.Top = nil
	head.Kinds = nil
	text, err := Encode(head)
	if err != nil {
		return "", err
	}
	hash := sha256.New()
	for _, piece := range [][]byte{text, f.Sums, f.Templates, f.Top} {
		fmt.Fprintf(hash, "%d ", len(piece))
		hash.Write(piece)
	}
	hash.Write(f.Kinds) // the last piece needs no length
	return hex.EncodeToString(hash.Sum(nil)[:16]), nil
}

// Write writes a part in compressed form. It sets the Version, MadeBy and Digest
// of f.
func Write(w io.Writer, f *File) (err error) {
	f.Version, f.MadeBy = Version, buildinfo.Version()
	if f.Digest, err = f.digest(); err != nil {
		return err
	}
	text, err := Encode(f)
	if err != nil {
		return err
	}
	packed, err := gzip.NewWriterLevel(w, gzip.BestCompression)
	if err != nil {
		return err
	}
	if _, err := packed.Write(text); err != nil {
		return err
	}
	return packed.Close()
}

// remedy is the advice that ends every error message about a damaged file.
const remedy = "copy the summary file again, or make it again with --partial"

// Read reads a part. r must return uncompressed data.
func Read(r io.Reader) (*File, error) {
	text, err := io.ReadAll(io.LimitReader(r, MaxBytes+1))
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return nil, errors.New("the summary file is cut off: " + remedy)
	case err != nil:
		return nil, fmt.Errorf("%w: %s", err, remedy)
	case len(text) > MaxBytes:
		return nil, fmt.Errorf("longer than any summary file, which has at most %d bytes: %s", MaxBytes, remedy)
	}
	version, err := versionOf(text)
	if err != nil {
		return nil, err
	}
	if version > Version {
		return nil, fmt.Errorf("a summary file of version %d, and this analyze (%s) reads versions up to %d: update analyze, or make the summary file again with this version", version, buildinfo.Version(), Version)
	}
	f := &File{}
	var syntax *json.SyntaxError
	switch err := json.Unmarshal(text, f); {
	case errors.As(err, &syntax):
		return nil, errors.New("the summary file is cut off or damaged: " + remedy)
	case err != nil:
		return nil, Damaged(err)
	}
	if digest, err := f.digest(); err != nil || digest != f.Digest {
		return nil, errors.New("the summary file was changed after it was made: " + remedy)
	}
	return f, nil
}

// versionOf returns the version at the start of a part. It does not parse the
// rest, which may have an unknown form in newer versions.
func versionOf(text []byte) (int, error) {
	number, _, _ := bytes.Cut(bytes.TrimPrefix(text, []byte(prefix)), []byte(","))
	version, err := strconv.Atoi(string(bytes.TrimSpace(number)))
	if err != nil || version < 1 {
		return 0, errors.New("the summary file has no version: " + remedy)
	}
	return version, nil
}

// Decode parses a section.
func Decode(section json.RawMessage, into any) error {
	if err := json.Unmarshal(section, into); err != nil {
		return Damaged(err)
	}
	return nil
}

// Damaged returns the error for a part with impossible content.
func Damaged(err error) error { return fmt.Errorf("the summary file is damaged (%w): %s", err, remedy) }
