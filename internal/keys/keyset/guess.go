package keyset

import (
	"bytes"
	"fmt"
	"iter"
	"regexp"
	"strconv"
)

// guess finds the columns of a table without a header from the numbers in its
// records. It returns nil if the text is not a table. Keys may contain blanks,
// semicolons and pipes, and may begin with a number. If one of these is the
// separator, guess therefore also checks the rest of the line, to make sure
// that the number is not a part of the key.
func (found *recognition) guess(head, separators []byte) (*columns, error) {
	if c, _ := guessColumns(head, separators); c != nil {
		if len(separators) > 1 && commasMayBeDecimal(head) {
			return c, errCommaOrSemicolon
		}
		if err := c.checkColumnCount(head); err != nil {
			return c, err
		}
		_, err := c.numbersAreValues(head, false)
		return c, err
	}
	loose := []byte{' ', ';', '|'}
	if len(separators) == 1 {
		loose = nil
	}
	for _, separator := range append(bytes.Clone(separators), loose...) {
		c := sizesFirst(head, separator)
		if c == nil {
			continue
		}
		if describes, err := c.numbersAreValues(head, true); describes || err != nil {
			found.remark = `the number before each key is taken for its bytes. If it counts operations, use --input counted; if it is part of the key, --input lines`
			return c, err
		}
	}
	if c, records := guessColumns(head, loose); c != nil && records > 1 {
		if describes, err := c.numbersAreValues(head, true); describes || err != nil {
			if err == nil {
				err = c.checkColumnCount(head)
			}
			found.remark = `the number after each key is taken for its bytes. If it is part of the key, use --input lines`
			return c, err
		}
	}
	return nil, nil
}

// records returns the complete records at the beginning of an input. It skips
// blank ones.
func (c *columns) records(head []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for rest := head; len(rest) > 0; {
			length, ended := c.recordEnd(rest)
			if !ended && len(head) >= sniffBytes {
				return // the record is cut off at the end of head
			}
			record := trimLineEnd(rest[:length])
			rest = rest[length:]
			if !c.isBlank(record) && !yield(c.collapseBlanks(record)) {
				return
			}
		}
	}
}

// collapseBlanks removes all but one of the blanks between two fields, if the separator
// is a blank.
func (c *columns) collapseBlanks(record []byte) []byte {
	if c.separator != ' ' || record[0] != ' ' && record[len(record)-1] != ' ' && !bytes.Contains(record, []byte("  ")) {
		return record
	}
	return bytes.Join(bytes.Fields(record), []byte{' '})
}

// thousands matches a number with separators between groups of digits. The
// separator may also be a decimal point, but in both cases the column holds
// numbers.
var thousands = regexp.MustCompile(`^ *[0-9]{1,3}(?:(?:[., \x60\'’]|\x{a0}|\x{202f})[0-9]{3})+(?:[.,][0-9]+)? *$`)

// numbersAtEnd counts the numbers at the end of a record, up to two. The second
// result also includes missing values. The first field does not count.
func numbersAtEnd(fields []field) (numbers, withMissing int) {
	for i := len(fields) - 1; i > 0 && withMissing < 2; i-- {
		switch {
		case isQuantity(fields[i].text), thousands.Match(fields[i].text):
			if numbers == withMissing {
				numbers++
			}
		case !isMissing(fields[i].text):
			return numbers, withMissing
		}
		withMissing++
	}
	return numbers, withMissing
}

// guessColumns returns the columns of CSV or TSV without a header, or nil. It
// also returns the number of records that it has checked. Every record must end
// in equally many numeric fields, some of which may be missing. If there is only
// one record, it must end in two numbers.
func guessColumns(head []byte, separators []byte) (_ *columns, records int) {
	for _, separator := range separators {
		c := noColumns(separator)
		c.padded = separator == ' '
		numbers, most, full := 0, 2, 0 // most is the number of numeric fields in every record, including missing ones
		unfilled := 0                  // the number of records that lack only their last number
		records = 0
		for record := range c.records(head) {
			fields, err := c.splitRecord(record, nil, nil)
			if err != nil {
				numbers, records = 0, 0
				break
			}
			present, withMissing := numbersAtEnd(fields)
			if len(fields) == 1 && separator == ' ' {
				withMissing = 2 // the number is missing, and so is the blank before it
			}
			records++
			if records == 1 && present == 0 && isName(string(fields[0].text)) {
				break // a title
			}
			if present > numbers {
				numbers, full = present, 0
			}
			if present == 0 && withMissing == 2 && len(fields) > 2 && isQuantity(fields[len(fields)-2].text) {
				unfilled++
			}
			if present == numbers {
				full++
			}
			most = min(most, withMissing)
			if numbers > most {
				numbers = 0
				break
			}
		}
		if records > 0 && unfilled == records {
			numbers, full = 2, records
		}
		if numbers > 0 && 2*full >= records && (records > 1 || numbers > 1) {
			c.withoutHeader(numbers)
			return c, records
		}
	}
	return nil, 0
}

// checkMixedLines returns an error if most lines, but not all, end in a separator
// and a number. Such lines can be neither plain keys nor the rows of a table.
func checkMixedLines(head, separators []byte) error {
	for _, separator := range separators {
		c := noColumns(separator)
		records, full := 0, 0
		var odd []byte
		for record := range c.records(head) {
			fields, err := c.splitRecord(record, nil, nil)
			if present, _ := numbersAtEnd(fields); err == nil && present > 0 {
				full++
			} else if odd == nil {
				odd = record
			}
			records++
			if 3*full < records {
				break
			}
		}
		if records >= fewestRecords && 3*full >= 2*records {
			return notKeys(fmt.Sprintf("CSV without a header, in which %s has no number at its end: remove it if it is a title, or put the line key%cbytes above", snippet(odd), separator))
		}
	}
	return nil
}

// checkColumnCount returns an error if every record has the same number of
// fields, and more fields than there are known columns. The other fields are
// then not a part of the key, but their meaning is unknown.
func (c *columns) checkColumnCount(head []byte) error {
	fields, records := 0, 0
	var first []byte
	for record := range c.records(head) {
		n := bytes.Count(record, []byte{c.separator}) + 1
		records++
		if records == 1 {
			first, fields = record, n
		}
		if n != fields || bytes.IndexByte(record, '"') >= 0 {
			return nil
		}
	}
	if records < 2 || fields <= c.count {
		return nil
	}
	return notKeys(fmt.Sprintf("CSV with %d columns, as in %s, and no header that says where the key is: name the columns in a first line, such as database%[3]ckey%[3]cbytes",
		fields, snippet(first), c.separator))
}

// sizesFirst returns the columns of a table in which the sizes precede the
// keys. It returns nil if head is not such a table. Every line must begin with
// a number or a missing value.
func sizesFirst(head []byte, separator byte) *columns {
	c := noColumns(separator)
	c.padded = separator == ' '
	records, full := 0, 0
	for record := range c.records(head) {
		records++
		first, rest, parted := bytes.Cut(record, []byte{separator})
		switch {
		case parted && isQuantity(first) && len(rest) > 0:
			full++
		case parted && !isMissing(first), !parted && separator != ' ', 2*full < records-1:
			return nil
		}
	}
	if records < 2 || 2*full < records {
		return nil
	}
	c.count, c.at[bytesColumn], c.at[keyColumn] = 2, 0, 1
	return c
}

// Numbers beside keys are not always sizes. They may be Unix times in seconds
// or milliseconds. If they are very small, they probably count something.
const (
	timesFrom, timesTo = 1_000_000_000, 3_000_000_000
	smallestSize       = 16
)

// numbersAreValues reports whether the numbers in a table describe the keys
// rather than being part of them. If they do, the lines differ even without
// their numbers. It returns an error if the numbers describe the keys but are
// not sizes. The caller sets loose if the keys may contain the separator.
func (c *columns) numbersAreValues(head []byte, loose bool) (bool, error) {
	keys := map[string]bool{}
	var first []byte
	var last uint64
	records, times, small, next, numbers, counted, signs := 0, 0, 0, 0, 0, 0, 0
	for record := range c.records(head) {
		var p rowValues
		if c.pickRecord(record, &p) != nil {
			continue
		}
		n, _ := quantityIn(p[bytesColumn], 1)
		keys[string(p[keyColumn])] = true
		records++
		if records == 1 {
			first = record
		}
		switch {
		case n >= timesFrom && n < timesTo, n >= timesFrom*1000 && n < timesTo*1000:
			times++
		case n < smallestSize:
			small++
		}
		if records > 1 && n == last+1 {
			next++
		}
		if isNumber(p[keyColumn]) {
			numbers++
		}
		if n := len(p[keyColumn]); n > 0 && bytes.IndexByte([]byte(":=>-"), p[keyColumn][n-1]) >= 0 {
			signs++
		}
		if string(p[keyColumn]) == strconv.Itoa(counted) {
			counted++
		}
		last = n
	}
	const most = 0.9 // SCAN may return a few keys twice
	what := ""
	switch {
	case loose && float64(len(keys)) < most*float64(records):
		return false, nil
	case loose && numbers == records, counted == records && records >= fewestRecords:
		what = "two numbers in each line"
	case !loose && 2*len(keys) < records:
		return true, notKeys(fmt.Sprintf("keys that repeat, each with another number after it, as in %s: if the number is their bytes, put the line key%cbytes above", snippet(first), c.separator))
	case times == records:
		what = "a time beside each key"
	case loose && signs == records:
		return true, notKeys(fmt.Sprintf("keys that are each followed by punctuation and a number, as in %s: replace the punctuation with a comma", snippet(first)))
	case next == records-1 && c.at[bytesColumn] == 0:
		what = "numbered lines"
	case small == records && c.at[bytesColumn] == 0:
		what = "a small number before each key, which --input counted reads as its operations"
	default:
		return true, nil
	}
	return true, notKeys(fmt.Sprintf("%s, as in %s, and no header that says what it is: name the columns in a first line, such as key%[3]cexpiry or slot%[3]ckeys", what, snippet(first), c.separator))
}

// typedTables holds the columns of known tables. They can be detected without a
// header, because one column contains Redis types. The first two tables are written
// by programs that read dumps.
var typedTables = []string{
	rdbToolsHeader,
	"database,key,type,size,size_readable,element_count",
	"key,type", "key,type,bytes", "key,type,bytes,ops", "key,bytes,type", "type,key", "type,key,bytes", "type,key,bytes,ops",
}

// guessTyped compares the records at the beginning with each table in
// typedTables. It returns the columns of the first table that fits all records,
// or nil if none does.
func guessTyped(head, separators []byte) *columns {
	for _, separator := range separators {
		for _, header := range typedTables {
			c := parseHeader(bytes.ReplaceAll([]byte(header), []byte{','}, []byte{separator}), separator, nil)
			c.literal = header == rdbToolsHeader
			if c.allTyped(head) {
				return c
			}
		}
	}
	return nil
}

// allTyped reports whether every record has a type and numbers in the right
// columns.
func (c *columns) allTyped(head []byte) bool {
	records := 0
	for record := range c.records(head) {
		fields := bytes.Split(record, []byte{c.separator})
		if len(fields) != c.count || !namesType(bytes.Trim(fields[c.at[kindColumn]], `"`)) {
			return false
		}
		for _, at := range []int{c.at[bytesColumn], c.at[opsColumn]} {
			if at != absent && !isQuantity(bytes.Trim(fields[at], `"`)) && !isMissing(bytes.Trim(fields[at], `"`)) {
				return false
			}
		}
		records++
	}
	return records > 1
}
