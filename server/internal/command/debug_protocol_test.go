package command_test

import (
	"strings"
	"testing"
)

// TestDebugProtocolAsRedis compares every type of reply with Redis's, in RESP2
// and RESP3. It requests each reply both directly and from a script.
func TestDebugProtocolAsRedis(t *testing.T) {
	t.Parallel()
	var lines strings.Builder
	lines.WriteString("EVAL \"return redis.call('DEBUG', 'PROTOCOL', 'string')\" 0\nDEBUG SET-DISABLE-DENY-SCRIPTS 1\n")
	for _, kind := range strings.Fields("string integer double bignum null array set map attrib push verbatim true FALSE nope") {
		lines.WriteString("DEBUG PROTOCOL " + kind + "\n")
		if kind == "push" { // in Redis, a script cannot receive a push
			continue
		}
		for _, proto := range []string{"2", "3"} {
			lines.WriteString("EVAL \"redis.setresp(" + proto + ") return redis.call('DEBUG', 'PROTOCOL', '" + kind + "')\" 0\n")
		}
	}
	lines.WriteString(`DEBUG PROTOCOL
		EVAL "return {big_number='123\\r\\n123'}" 0
		EVAL "return redis.call('DEBUG', 'SLEEP', 0)" 0
		DEBUG SET-DISABLE-DENY-SCRIPTS 0
		EVAL "return redis.call('DEBUG', 'SLEEP', 0)" 0`)
	oracle(t, false, lines.String())
}
