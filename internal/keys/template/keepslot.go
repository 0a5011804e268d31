package template

import (
	"crypto/sha256"
	"math/rand/v2"
	"slices"
	"sync"

	"slotbench/internal/keys/keytoken"
	"slotbench/internal/redis/slot"
)

// This file gives the hashed part of an anonymized key its old CRC16 again.
//
// Six digits, a tail, can give a text any CRC16. But a short key has no room for
// them: once "user" has its replacement, at most a few of the keys user:10 to
// user:99 can be in their old slots. So the tail goes to the first of these places
// that the hashed part has, each time to the last of its kind:
//
//	a long identifier, whose end it overwrites   s:0af3…1b2c   x:166d…407719
//	a number or hexadecimal id, which grows      user:17       qwer:83407719
//	a number after a name, which grows           user17        qwer83407719
//	the end, as a new piece                      user:ann      qwer:zkd:407719
//
// Keys of one pattern thus still have one pattern. Different keys stay different,
// since the result shows which digits were added: a new piece has six, and a piece
// that has grown has more. A long identifier is drawn at random, and has at least
// 80 bits with the CRC16, so that two equal ones are very unlikely.

const (
	tailDigits  = 6
	tailPattern = "dddddd"
	// longIdentifierBytes is the length from which an identifier has room for a tail.
	longIdentifierBytes = 22
)

// tails returns two tails for each CRC16, as numbers. Each CRC16 has at least four.
var tails = sync.OnceValue(func() *[1 << 16][2]uint32 {
	all := new([1 << 16][2]uint32)
	text := make([]byte, tailDigits)
	for number := range uint32(1e6) {
		write(text, tailPattern, uint64(number))
		pair := &all[slot.CRC16(text)]
		pair[0], pair[1] = number, pair[0]
	}
	return all
})

// setTail overwrites the six bytes of a text that precede end, so that the text has a CRC16.
// choice, 0 or 1, selects one of two tails.
func setTail(text []byte, end int, crc uint16, choice int) {
	tail := text[end-tailDigits : end]
	clear(tail) // CRC16 is linear, so zeros leave what the other bytes contribute
	wanted := crcBefore(text[end:], crc) ^ slot.CRC16(text[:end])
	write(tail, tailPattern, uint64(tails()[wanted][choice]))
}

// crcBefore returns the CRC16 that a text must have, to have crc once the suffix follows it.
func crcBefore(suffix []byte, crc uint16) uint16 {
	const polynomial = 0x1021
	for _, c := range slices.Backward(suffix) {
		for range 8 {
			if crc&1 == 0 {
				crc >>= 1
			} else {
				crc = (crc^polynomial)>>1 | 0x8000
			}
		}
		crc ^= uint16(c) << 8
	}
	return crc
}

// The places for a tail, from the worst to the best.
const (
	noPlace = iota
	afterLabelledNumber
	afterNumber
	insideIdentifier
)

// placeAt returns what place a piece offers.
func (s *shape) placeAt(u unit) int {
	alphabet := s.pattern[u.from]
	switch {
	case u.kind == identifier && alphabet != 'b' && u.to-u.from >= longIdentifierBytes:
		return insideIdentifier
	case u.kind == number, u.kind == identifier && (alphabet == 'h' || alphabet == 'H'):
		return afterNumber
	case u.kind == labelledNumber:
		return afterLabelledNumber
	}
	return noPlace
}

// withCRC gives a text a CRC16, and returns it. a.old must hold the shape of the text.
func (a *Anonymizer) withCRC(text []byte, crc uint16) []byte {
	var carrier unit
	best := noPlace
	for _, u := range a.old.units {
		if place := a.old.placeAt(u); place >= best {
			best = place
			carrier = u
		}
	}
	switch best {
	case insideIdentifier:
		a.redraw(text, carrier, crc)
		return text
	case noPlace:
		text = append(text, ":"+tailPattern...)
		setTail(text, len(text), crc, 0)
		return text
	}
	text = slices.Insert(text, carrier.to, []byte(tailPattern)...)
	end := carrier.to + tailDigits
	setTail(text, end, crc, 0)
	if grown := text[carrier.from:end]; isDigits(grown) && (keytoken.IsEpoch(grown) || keytoken.IsCompactDate(grown)) {
		// With one more digit, it is a plain number. The other tail shows that seven were added.
		text = slices.Insert(text, carrier.to, '0')
		setTail(text, end+1, crc, 1)
	}
	return text
}

// redraw replaces a long identifier by one of the same shape that gives the text a CRC16.
// Every new character depends on all old ones, which may differ only where the tail goes.
func (a *Anonymizer) redraw(text []byte, u unit, crc uint16) {
	id := text[u.from:u.to]
	pattern := a.old.pattern[u.from:u.to]
	random := rand.NewChaCha8(sha256.Sum256(slices.Concat(a.key[:], id)))
	for {
		for i, name := range pattern {
			if characters := alphabets[name]; name != keepChar {
				id[i] = characters[random.Uint64()%uint64(len(characters))]
			}
		}
		setTail(text, u.to, crc, 0)
		if a.fits(id, pattern, identifier) {
			return
		}
	}
}
