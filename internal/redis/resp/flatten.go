package resp

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
)

// Flatten returns the words of a reply in any of its forms: the Redis protocol,
// redis-cli's terminal or piped output, or JSON. Words are
// strings, numbers, booleans and, for null, "". They keep their order; arrays
// and maps themselves are left out. If a part is malformed, Flatten returns the
// words before it together with the error.
func Flatten(data []byte) ([]string, error) {
	trimmed := bytes.TrimSpace(data)
	switch {
	case len(trimmed) == 0:
		return nil, nil
	case LooksRESP(data):
		return protocolWords(data)
	case trimmed[0] == '[' || trimmed[0] == '{':
		return jsonWords(trimmed)
	case printedHead.Match(trimmed):
		return printedWords(data), nil
	}
	var words []string
	for line := range bytes.Lines(data) {
		words = append(words, string(bytes.Trim(bytes.TrimSpace(line), `"`)))
	}
	return words, nil
}

// LooksRESP reports whether data begins with a RESP length line, such as
// "*2\r\n" or "$3\r\n".
func LooksRESP(data []byte) bool {
	end := bytes.IndexByte(data, '\n')
	if end < 3 || data[end-1] != '\r' || bytes.IndexByte([]byte("*$~>%"), data[0]) < 0 {
		return false
	}
	_, ok := ParseInt(data[1 : end-1])
	return ok
}

func protocolWords(data []byte) (words []string, err error) {
	for at := 0; at < len(data); {
		part, _, next, err := element(data, at)
		if err != nil {
			return words, fmt.Errorf("offset %d: %w", at, err)
		}
		if next == 0 || next > len(data) {
			return words, fmt.Errorf("offset %d: the reply ends early", at)
		}
		text := string(part.Text)
		switch Kind(data[at]) { // part.Kind does not tell a null array from a null string
		case Int, Simple, Double, BigNumber, Bulk, Null:
			words = append(words, text)
		case Bool:
			words = append(words, strconv.FormatBool(text == "t"))
		case Verbatim:
			words = append(words, text[min(len("txt:"), len(text)):])
		case Array, Map, Set:
		default:
			return words, fmt.Errorf("offset %d: invalid RESP type byte %q", at, data[at])
		}
		at = next
	}
	return words, nil
}

func jsonWords(data []byte) (words []string, err error) {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	for {
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) {
			return words, nil
		}
		if err != nil {
			return words, fmt.Errorf("JSON at offset %d: %w", decoder.InputOffset(), err)
		}
		switch token := token.(type) {
		case string:
			words = append(words, token)
		case json.Number:
			words = append(words, token.String())
		case bool:
			words = append(words, strconv.FormatBool(token))
		case nil:
			words = append(words, "")
		}
	}
}

// printedHead matches the beginning of a list or map as redis-cli prints it on a
// terminal. printedWord matches one value in such output, without the numbering
// and arrows.
var (
	printedHead = regexp.MustCompile(`^\d+[)#] `)
	printedWord = regexp.MustCompile(`\((?:integer|double)\) (\S+)|\((true|false|nil)\)|"((?:[^"\\]|\\.)*)"`)
)

func printedWords(data []byte) (words []string) {
	for _, found := range printedWord.FindAllSubmatch(data, -1) {
		word := found[1]
		switch {
		case found[2] != nil && string(found[2]) != "nil":
			word = found[2]
		case found[3] != nil:
			var ok bool
			if word, ok = Unquote(nil, found[0]); !ok {
				word = found[3]
			}
		}
		words = append(words, string(word))
	}
	return words
}
