package dump

import (
	"encoding/binary"
	"math/bits"
	"strconv"
	"time"

	"slotbench/internal/keys/keyset"
)

// eachByte times a byte is a word with eight copies of it.
const eachByte = 0x0101010101010101

// isPlain reports whether a name certainly stands for itself in CSV, JSON, spreadsheets
// and terminals.
func isPlain(text []byte) bool {
	if len(text) == 0 || (text[0] < 'A' && (text[0] < '/' || text[0] > ':')) {
		return false
	}
	if len(text) < 8 {
		word := uint64('a' * eachByte) // plain padding
		for _, c := range text {
			word = word<<8 | uint64(c)
		}
		return isPlainWord(word)
	}
	for rest := text; len(rest) > 8; rest = rest[8:] {
		if !isPlainWord(binary.LittleEndian.Uint64(rest)) {
			return false
		}
	}
	return isPlainWord(binary.LittleEndian.Uint64(text[len(text)-8:]))
}

// isPlainWord reports whether eight bytes are printable ASCII, and none is a quote, a comma
// or a backslash. Each term sets the top bit of the bytes that it finds. Plain bytes cause
// no carry, so the lowest other byte is always found.
func isPlainWord(word uint64) bool {
	found := word | (word + eachByte) // above '~'
	found |= word - ' '*eachByte      // below ' '
	found |= (word ^ '"'*eachByte) - eachByte
	found |= (word ^ ','*eachByte) - eachByte
	found |= (word ^ '\\'*eachByte) - eachByte
	return found&(0x80*eachByte) == 0
}

// appendQuoted appends text that needs no escapes as a string of JSON.
func appendQuoted[T string | []byte](out []byte, text T) []byte {
	out = append(out, '"')
	out = append(out, text...)
	return append(out, '"')
}

// appendNumber appends n in decimal. It is small enough to be inlined.
func appendNumber(out []byte, n uint64) []byte {
	if n < 10 {
		return append(out, '0'+byte(n))
	}
	return appendDigits(out, n)
}

// appendSmallNumber is appendNumber for a column that nearly always has two digits.
func appendSmallNumber(out []byte, n uint64) []byte {
	if n < 10 || n >= 100 {
		return strconv.AppendUint(out, n, 10)
	}
	return binary.LittleEndian.AppendUint16(out, uint16(digitPairs[n])+'0'<<8+'0')
}

// appendDigits appends n, which is not 0. It writes up to eight digits as one word, since
// the processor cannot predict the length of a size or a slot.
func appendDigits(out []byte, n uint64) []byte {
	if n >= 1e8 {
		return strconv.AppendUint(out, n, 10)
	}
	high, low := uint32(n)/10_000, uint32(n)%10_000
	digits := digitPairs[high/100] | digitPairs[high%100]<<16 | digitPairs[low/100]<<32 | digitPairs[low%100]<<48
	zeros := bits.TrailingZeros64(digits) / 8 // the first digit is the lowest byte
	out = binary.LittleEndian.AppendUint64(out, (digits+'0'*eachByte)>>(8*zeros))
	return out[:len(out)-zeros]
}

// digitPairs holds the tens of each number in the lowest byte, and its ones in the next.
var digitPairs = func() (pairs [100]uint64) {
	for n := range uint64(len(pairs)) {
		pairs[n] = n/10 | (n%10)<<8
	}
	return pairs
}()

// appendTTL appends ttlOf(k).
func appendTTL(out []byte, k *keyset.Key) []byte {
	if k.TTL == keyset.NoTTL {
		return append(out, "-1"...)
	}
	out = appendNumber(out, uint64(k.LeftMillis/1000))
	if millis := k.LeftMillis % 1000; millis > 0 {
		out = appendMillis(out, uint32(millis))
		for out[len(out)-1] == '0' {
			out = out[:len(out)-1]
		}
	}
	return out
}

func appendMillis(out []byte, n uint32) []byte {
	return append(out, '.', '0'+byte(n/100), '0'+byte(n/10%10), '0'+byte(n%10))
}

// calendarDays is the number of consecutive days that a calendar can hold.
const calendarDays = 1 << 10

// calendar caches the text of dates, since many keys expire on the same day.
type calendar [calendarDays]struct {
	day  int64  // since 1970
	text []byte // in dateLayout; nil if the entry is unused
}

// appendTime appends a Unix time in expiryLayout.
func (c *calendar) appendTime(out []byte, unixMillis int64) []byte {
	const dayMillis = 24 * 3600_000
	if unixMillis < 0 {
		return time.UnixMilli(unixMillis).UTC().AppendFormat(out, expiryLayout)
	}
	day, millis := unixMillis/dayMillis, uint32(unixMillis%dayMillis)
	date := &c[day%calendarDays]
	if date.text == nil || date.day != day {
		date.day = day
		date.text = time.UnixMilli(unixMillis).UTC().AppendFormat(date.text[:0], dateLayout)
	}
	out = append(out, date.text...)
	h, m, s := byte(millis/3600_000), byte(millis/60_000%60), byte(millis/1000%60)
	out = append(out, '0'+h/10, '0'+h%10, ':', '0'+m/10, '0'+m%10, ':', '0'+s/10, '0'+s%10)
	return appendMillis(out, millis%1000)
}
