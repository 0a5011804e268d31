package partfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"slotbench/internal/redis/resp"
)

// MaxRows is the largest number of rows in a column or list.
const MaxRows = 1 << 17

var errRows = fmt.Errorf("a list of more than %d rows", MaxRows)

// Numbers is a column of numbers. Its JSON form is an array.
type Numbers []uint64

// MarshalJSON returns the column as an array.
func (n Numbers) MarshalJSON() ([]byte, error) {
	text := append(make([]byte, 0, 2+4*len(n)), '[')
	for i, x := range n {
		if i > 0 {
			text = append(text, ',')
		}
		text = strconv.AppendUint(text, x, 10)
	}
	return append(text, ']'), nil
}

// UnmarshalJSON parses an array of non-negative integers. It is several times as
// fast as the standard library.
func (n *Numbers) UnmarshalJSON(text []byte) error {
	rows := bytes.Count(text, []byte{','}) + 1
	if rows > MaxRows {
		return errRows
	}
	inner := bytes.TrimSpace(text)
	if len(inner) < 2 || inner[0] != '[' {
		return errors.New("want an array of numbers")
	}
	inner = bytes.TrimSpace(inner[1 : len(inner)-1])
	*n = make(Numbers, 0, rows)
	for len(inner) > 0 {
		number, rest, _ := bytes.Cut(inner, []byte{','})
		x, ok := parse(bytes.TrimSpace(number))
		if !ok {
			return fmt.Errorf("%.30q where a whole number should be", number)
		}
		*n, inner = append(*n, x), rest
	}
	return nil
}

func parse(digits []byte) (x uint64, ok bool) {
	const safeDigits = 19 // numbers with this many digits fit into a uint64
	if len(digits) == 0 || len(digits) > safeDigits {
		x, err := strconv.ParseUint(string(digits), 10, 64)
		return x, err == nil
	}
	for _, c := range digits {
		if c < '0' || c > '9' {
			return 0, false
		}
		x = 10*x + uint64(c-'0')
	}
	return x, true
}

// Deltas returns the first number, followed by the differences between
// successive numbers. These take less space in a file.
func Deltas(ascending []uint64) Numbers {
	steps, last := make(Numbers, len(ascending)), uint64(0)
	for i, x := range ascending {
		steps[i], last = x-last, x
	}
	return steps
}

// Ascending is the inverse of Deltas. It returns an error if the resulting
// numbers are not strictly increasing.
func (n Numbers) Ascending() ([]uint64, error) {
	ascending, last := make([]uint64, len(n)), uint64(0)
	for i, step := range n {
		if last+step < last || step == 0 && i > 0 {
			return nil, errors.New("a column is not in ascending order")
		}
		last += step
		ascending[i] = last
	}
	return ascending, nil
}

// List is a list of at most MaxRows rows.
type List[T any] []T

// MarshalJSON returns the list as an array, even if it is nil.
func (l List[T]) MarshalJSON() ([]byte, error) {
	if l == nil {
		return []byte("[]"), nil
	}
	return Encode([]T(l))
}

// UnmarshalJSON parses the list row by row. It stops after MaxRows rows, so
// that a longer list cannot take much memory.
func (l *List[T]) UnmarshalJSON(text []byte) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	if first, err := decoder.Token(); err != nil || first != json.Delim('[') {
		return errors.New("want an array")
	}
	*l = nil
	for decoder.More() {
		if len(*l) == MaxRows {
			return errRows
		}
		var row T
		if err := decoder.Decode(&row); err != nil {
			return err
		}
		*l = append(*l, row)
	}
	return nil
}

// Text is a key or a piece of one. Valid UTF-8 is encoded in JSON as is. Any
// other Text, and one that begins with a double quote, is first quoted as in
// redis-cli.
type Text string

// MarshalJSON returns the text as a JSON string.
func (t Text) MarshalJSON() ([]byte, error) {
	text := string(t)
	if !utf8.ValidString(text) || strings.HasPrefix(text, `"`) {
		text = string(resp.AppendQuoted(nil, []byte(text)))
	}
	return Encode(text)
}

// UnmarshalJSON parses the output of MarshalJSON.
func (t *Text) UnmarshalJSON(encoded []byte) error {
	var text string
	if err := json.Unmarshal(encoded, &text); err != nil {
		return err
	}
	if strings.HasPrefix(text, `"`) {
		plain, ok := resp.Unquote(nil, []byte(text))
		if !ok {
			return fmt.Errorf("%.60s is not a valid quoted string", text)
		}
		text = string(plain)
	}
	*t = Text(text)
	return nil
}
