package keycopy

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/internal/redis/slot"
)

// The limits for writing large values. A server answers no other request during
// a RESTORE. With millions of elements, that takes seconds, and the cluster
// then considers the node dead. Large values are therefore written in pieces to
// a temporary key in the same slot, which then replaces the real key in one
// step:
//
//	UNLINK temp                                  an earlier run may have left it
//	MULTI · RPUSH temp … · PEXPIRE temp · EXEC   for every piece
//	LLEN temp                                    checks that none was lost
//	MULTI · PERSIST temp · RENAME temp key · EXEC
//
// If the copy is killed, the temporary key expires.
//
// Dragonfly carries out whatever follows a refused command in a transaction, and every server does
// so after a refused MULTI. For a piece that is harmless, since the first UNLINK has shown that the
// temporary key can be removed. The last transaction touches the real key, so it is sent stepwise.
const (
	pieceBytes = 256 << 10
	pieceTexts = 4000
	pieceTTL   = time.Minute // time to live of the temporary key after each piece
	pieceTries = 5           // number of attempts for the whole value, since its node may fail
	plainFrom  = 8 << 20     // strings at least this long are written in pieces; the threshold is high because RESTORE is fast for strings
)

// errNoPieces is the error for a value that only RESTORE can write.
var errNoPieces = errors.New("the value cannot be written in pieces")

// needsPieces reports whether a value is written in pieces: it must be large,
// and commands must be able to write its type. Streams are written as a whole,
// since no command can restore all their metadata.
func needsPieces(i *item) bool {
	switch kindOf(i) {
	case rdb.String:
		return len(i.payload) >= plainFrom
	case rdb.List, rdb.Set, rdb.Hash, rdb.SortedSet:
		return len(i.payload) > batchBytes
	}
	return false
}

// temporaryKey returns the name of the temporary key for a key. Both are in the
// same slot. The name is deterministic, so the next run deletes a temporary key
// that a killed run left behind.
func temporaryKey(key []byte) []byte {
	at := slot.Of(key)
	for n := 0; ; n++ {
		tag := strconv.Itoa(n)
		if slot.Of([]byte(tag)) == at {
			return fmt.Appendf(nil, "{%s}:slotbench:copy:%016x", tag, rdb.CRC64(0, key))
		}
	}
}

// pieces writes one value in pieces. Its methods Text, Score and Expires are
// called for each element of the value.
type pieces struct {
	redirecting *redirectingClient
	kind        rdb.Kind
	temp        []byte

	texts     []byte // strings of the current piece, concatenated: elements, fields and values, or members and scores
	ends      []int  // end offset of each string in p.texts
	expiring  []expiry
	length    int64 // length written so far, as the server counts it
	mayExpire int64 // number of fields with an expiry time; some may expire before the whole hash is written
	refusal   string
	err       error
}

// expiry is the time at which a field of a hash expires.
type expiry struct {
	text     int // index of the field among the strings of its piece
	atMillis int64
}

// pieceCommands holds two commands for each type: one adds elements, the other
// returns their number.
var pieceCommands = [rdb.Kinds]struct{ add, count []byte }{
	rdb.String:    {[]byte("APPEND"), []byte("STRLEN")},
	rdb.List:      {[]byte("RPUSH"), []byte("LLEN")},
	rdb.Set:       {[]byte("SADD"), []byte("SCARD")},
	rdb.Hash:      {[]byte("HSET"), []byte("HLEN")},
	rdb.SortedSet: {[]byte("ZADD"), []byte("ZCARD")},
}

var (
	wordUnlink  = []byte("UNLINK")
	wordPersist = []byte("PERSIST")
	wordExpire  = []byte("PEXPIRE")
	pieceMillis = strconv.AppendInt(nil, pieceTTL.Milliseconds(), 10)
)

// inPieces writes a value in pieces. If the target refuses a piece, inPieces
// returns its error reply as the refusal, and the target keeps no part of the
// value.
func (w *writer) inPieces(i *item, act action) (refusal string, err error) {
	for range pieceTries {
		p := &pieces{redirecting: w.redirecting, kind: kindOf(i), temp: temporaryKey(i.key)}
		if p.number(wordUnlink, p.temp); p.err != nil || p.refusal != "" {
			return p.refusal, p.err
		}
		if err := rdb.WalkDump(p, i.payload); err != nil {
			return "", fmt.Errorf("%w: %w", errNoPieces, err)
		}
		p.flush()
		placed := p.err == nil && p.refusal == "" && p.moveToKey(i, act)
		if p.err == nil && p.refusal != "" {
			_, p.err = p.redirecting.ask(p.temp, wordUnlink, p.temp)
		}
		if placed || p.err != nil || p.refusal != "" {
			return p.refusal, p.err
		}
	}
	return "", fmt.Errorf("the key %.200q was written %d times, and each time the target had lost a part of it before the end", i.key, pieceTries)
}

// Text adds a string value, or the next string of a collection, to the current
// piece.
func (p *pieces) Text(text []byte) {
	for p.kind == rdb.String && len(text) > pieceBytes {
		p.add(text[:pieceBytes])
		p.flush()
		text = text[pieceBytes:]
	}
	between := p.kind != rdb.Hash || len(p.ends)%2 == 0
	if between && (len(p.texts)+len(text) > pieceBytes || len(p.ends) >= pieceTexts) {
		p.flush()
	}
	p.add(text)
}

func (p *pieces) add(text []byte) {
	p.texts = append(p.texts, text...)
	p.ends = append(p.ends, len(p.texts))
}

// Score adds the score of the last member.
func (p *pieces) Score(score float64) {
	p.texts = strconv.AppendFloat(p.texts, score, 'g', -1, 64)
	p.ends = append(p.ends, len(p.texts))
}

// Expires adds the expiry time of the last field.
func (p *pieces) Expires(atMillis int64) {
	p.expiring = append(p.expiring, expiry{len(p.ends) - 2, atMillis})
}

// flush writes the current piece, and then begins a new one.
func (p *pieces) flush() {
	if p.err == nil && p.refusal == "" && len(p.ends) > 0 {
		p.err = p.write()
	}
	p.texts, p.ends, p.expiring = p.texts[:0], p.ends[:0], p.expiring[:0]
}

// write appends the current piece to the temporary key.
func (p *pieces) write() error {
	words := make([][]byte, 2, 2+len(p.ends))
	words[0], words[1] = pieceCommands[p.kind].add, p.temp
	start := 0
	for _, end := range p.ends {
		words = append(words, p.texts[start:end])
		start = end
	}
	commands := [][][]byte{words, {wordExpire, p.temp, pieceMillis}}
	if p.kind == rdb.SortedSet { // ZADD expects the score before the member
		for n := 2; n < len(words); n += 2 {
			words[n], words[n+1] = words[n+1], words[n]
		}
	}
	for _, e := range p.expiring {
		at := strconv.AppendInt(nil, e.atMillis, 10)
		commands = append(commands, [][]byte{[]byte("HPEXPIREAT"), p.temp, at, []byte("FIELDS"), []byte("1"), words[2+e.text]})
	}
	p.mayExpire += int64(len(p.expiring))
	switch p.kind {
	case rdb.String:
		p.length += int64(len(p.texts))
	case rdb.Hash, rdb.SortedSet:
		p.length += int64(len(p.ends) / 2)
	default:
		p.length += int64(len(p.ends))
	}
	replies, err := p.transaction(inOneWrite, commands)
	for _, reply := range replies {
		if reply.IsError() && p.refusal == "" {
			p.refusal = string(reply.Text)
		}
	}
	return err
}

// moveToKey renames the temporary key to the real key. It returns false if the
// target has lost some of the pieces. That can happen after a failover, because
// the new primary may lack acknowledged writes.
func (p *pieces) moveToKey(i *item, act action) bool {
	count := pieceCommands[p.kind].count
	if length := p.number(count, p.temp); length < p.length-p.mayExpire || length > p.length {
		return false
	}
	expire := [][]byte{wordPersist, p.temp}
	if i.expireMillis != 0 {
		expire = [][]byte{[]byte("PEXPIREAT"), p.temp, strconv.AppendInt(nil, i.expireMillis, 10)}
	}
	commands := [][][]byte{expire, {[]byte("RENAMENX"), p.temp, i.key}, {wordExpire, p.temp, pieceMillis}}
	if act != create {
		commands = [][][]byte{expire, {wordUnlink, i.key}, {[]byte("RENAME"), p.temp, i.key}}
	}
	replies, err := p.transaction(stepwise, commands)
	p.err = err
	if err != nil || p.refusal != "" {
		return false
	}
	for _, reply := range replies {
		if reply.IsError() { // the temporary key does not exist: it has expired, or was renamed although the reply was lost
			expired := i.expireMillis != 0 && i.expireMillis <= time.Now().UnixMilli()
			return expired || p.number(count, i.key) == p.length
		}
	}
	if act == create && string(replies[1].Text) == "0" {
		p.refusal = replyBusy
		return false
	}
	return true
}

// number sends a command for a key and returns the integer reply, or -1 if the
// reply is not an integer.
func (p *pieces) number(command, key []byte) int64 {
	reply, err := p.redirecting.ask(key, command, key)
	n, bad := strconv.ParseInt(string(reply.Text), 10, 64)
	p.err = err
	if err == nil && reply.IsError() {
		p.refusal = string(reply.Text)
	}
	if err != nil || bad != nil {
		return -1
	}
	return n
}

// transaction runs commands in a transaction. If the target refuses one of
// them, p.refusal is set. The replies are valid until the next call.
func (p *pieces) transaction(send func(commands [][][]byte) exchange, commands [][][]byte) (replies []resp.Reply, err error) {
	reply, err := p.redirecting.run(p.temp, string(commands[0][0]), send(commands), false)
	if err != nil {
		return nil, err
	}
	if reply.IsError() {
		p.refusal = string(reply.Text)
		return nil, nil
	}
	return slices.Collect(resp.List(reply.Raw)), nil
}
