package template

import (
	"fmt"
	"strconv"

	"slotbench/internal/keys/keytoken"
)

// octets is the count of numbers in an IPv4 address.
const octets = 4

// address holds the numbers of an IPv4 address.
type address [octets]int

// parseAddress parses the IPv4 address that begins a text. It returns its length,
// or 0 if there is none.
func parseAddress(text []byte) (a address, length int) {
	for i := range a {
		from := length
		for length < len(text) && length-from < 4 && text[length]-'0' <= 9 {
			length++
		}
		a[i] = keytoken.Number(text[from:length])
		if length == from || a[i] > 255 || text[from] == '0' && length > from+1 {
			return a, 0
		}
		if i < octets-1 {
			if length == len(text) || text[length] != '.' {
				return a, 0
			}
			length++
		}
	}
	if length < len(text) && isWordByte(text[length]) {
		return a, 0
	}
	return a, length
}

// addressShape holds the number of digits of each number of an address.
type addressShape [octets]int

func (a address) shape() (shape addressShape) {
	for i, n := range a {
		shape[i] = len(strconv.Itoa(n))
	}
	return shape
}

// octetRanges holds the first number with a given count of digits, and how many
// there are.
var octetRanges = [4]struct{ first, count int }{1: {0, 10}, 2: {10, 90}, 3: {100, 156}}

// replaceAddress overwrites an address with another whose numbers have as many digits.
func (a *Anonymizer) replaceAddress(text []byte) {
	ip, _ := parseAddress(text)
	digits := ip.shape()
	index, count := 0, 1
	for i, n := range ip {
		numbers := octetRanges[digits[i]]
		index = index*numbers.count + n - numbers.first
		count *= numbers.count
	}
	if a.addresses[digits] == nil {
		a.addresses[digits] = new(newDomain(a.block, uint64(count), tweakOf(fmt.Sprint(digits), 0, 'a')))
	}
	index = int(a.addresses[digits].next(uint64(index)))
	for i := octets - 1; i >= 0; i-- {
		numbers := octetRanges[digits[i]]
		ip[i] = numbers.first + index%numbers.count
		index /= numbers.count
	}
	text = text[:0]
	for i, n := range ip {
		if text = strconv.AppendInt(text, int64(n), 10); i < octets-1 {
			text = append(text, '.')
		}
	}
}
