package redisclient

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"
)

// ErrNil is the error of a reply without a value, such as that of a GET for a
// missing key. It counts as an error reply.
var ErrNil error = redis.Nil

// Reply holds a command and its outcome: a value, an error reply, or the reason
// why no reply came. A value is a string, an int64, or a list of values.
type Reply struct {
	args  []any
	value any
	err   error
}

// ReplyOf returns a reply with a value, for other implementations of Client.
func ReplyOf(value any) *Reply { return &Reply{value: value} }

// Unanswered returns the reply to a command that was not sent, for other implementations of Client.
func Unanswered(why error) *Reply { return &Reply{err: why} }

// Batch collects commands for one pipeline.
type Batch []*Reply

// Add appends a command. The result holds the reply after [Client.Send].
func (b *Batch) Add(args ...any) *Reply {
	r := &Reply{args: args}
	*b = append(*b, r)
	return r
}

// Err returns the first error among the replies.
func (b Batch) Err() error {
	for _, r := range b {
		if r.err != nil {
			return r.err
		}
	}
	return nil
}

// Args returns the words of the command.
func (r *Reply) Args() []any { return r.args }

// Err returns the error reply, or the reason why no reply came.
func (r *Reply) Err() error { return r.err }

// Result returns the value.
func (r *Reply) Result() (any, error) { return r.value, r.err }

// Text returns a value that is a string.
func (r *Reply) Text() (string, error) { return as[string](r.value, r.err, "a string") }

// Slice returns a value that is a list.
func (r *Reply) Slice() ([]any, error) { return as[[]any](r.value, r.err, "a list") }

// Int64 returns a value that is an integer, or the digits of one.
func (r *Reply) Int64() (int64, error) {
	if digits, isText := r.value.(string); isText {
		return strconv.ParseInt(digits, 10, 64)
	}
	return as[int64](r.value, r.err, "an integer")
}

// StringSlice returns a value that is a list of strings.
func (r *Reply) StringSlice() ([]string, error) { return listOf[string](r.value, r.err, "a string") }

// Int64Slice returns a value that is a list of integers.
func (r *Reply) Int64Slice() ([]int64, error) { return listOf[int64](r.value, r.err, "an integer") }

// ErrNoPage is the error for a reply to SCAN of another form, such as a page for each shard.
var ErrNoPage = errors.New("the reply is not a cursor and a list of keys")

// Page returns the two parts of a reply to SCAN. The cursor is text, because not
// every server's cursor is a small number. "0" marks the last page.
func (r *Reply) Page() (cursor string, keys []string, err error) {
	page, err := r.Slice()
	if err != nil {
		return "", nil, err
	}
	if len(page) != 2 {
		return "", nil, ErrNoPage
	}
	if _, nested := page[0].([]any); nested {
		return "", nil, ErrNoPage
	}
	keys, err = listOf[string](page[1], nil, "a key")
	return fmt.Sprint(page[0]), keys, err
}

// as returns a value as a T, unless there is an error already.
func as[T any](value any, err error, want string) (T, error) {
	typed, is := value.(T)
	if err == nil && !is {
		err = fmt.Errorf("the reply %.40q is not %s", fmt.Sprint(value), want)
	}
	return typed, err
}

// listOf returns a value as a list of T, unless there is an error already.
func listOf[T any](value any, err error, want string) ([]T, error) {
	list, err := as[[]any](value, err, "a list")
	if err != nil {
		return nil, err
	}
	typed := make([]T, len(list))
	for i, element := range list {
		if typed[i], err = as[T](element, nil, want); err != nil {
			return nil, err
		}
	}
	return typed, nil
}

// errorReply is the type of go-redis's errors that a server has sent.
type errorReply interface {
	error
	RedisError()
}

// ErrorReply returns the text of the server's error reply that err wraps. It
// returns false if err is nil, or a failure to get a reply.
func ErrorReply(err error) (text string, is bool) {
	reply, is := errors.AsType[errorReply](err)
	if !is {
		return "", false
	}
	return reply.Error(), true
}

// IsErrorReply reports whether an error is a server's reply, rather than a failure
// to get one.
func IsErrorReply(err error) bool {
	_, is := ErrorReply(err)
	return is
}

// HasCode reports whether an error is a reply that begins with a code, such as
// NOPERM.
func HasCode(err error, code string) bool {
	text, _ := ErrorReply(err)
	first, _, _ := strings.Cut(strings.TrimPrefix(text, "ERR "), " ") // Kvrocks puts ERR before every code
	return first == code
}
