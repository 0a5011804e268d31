package slot

import "strings"

// NeutralPrefix returns text with four letters or digits and a colon, chosen so that the CRC16
// of the result is 0. CRC16 starts at 0, so such a prefix leaves every key in its slot, for any
// number of slots. The text must have no braces.
func NeutralPrefix(text string) string {
	const (
		alphabet    = "0123456789abcdefghijklmnopqrstuvwxyz"
		beforeColon = 0x7daf // the two bytes that a colon completes to a CRC16 of 0
	)
	crc := CRC16([]byte(text))
	for _, a := range []byte(alphabet) {
		for _, b := range []byte(alphabet) {
			// The next two bytes are XORed with the CRC so far, so only one pair fits.
			pair := ContinueCRC16(crc, []byte{a, b}) ^ beforeColon
			c, d := byte(pair>>8), byte(pair)
			if strings.IndexByte(alphabet, c) >= 0 && strings.IndexByte(alphabet, d) >= 0 {
				return text + string([]byte{a, b, c, d, ':'})
			}
		}
	}
	panic("slot: no neutral prefix begins with " + text) // a test tries every CRC
}
