package trial

import (
	"cmp"
	"fmt"
	"math/rand/v2"

	"slotbench/internal/base/lists"
	"slotbench/internal/redis/resp"
)

const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+-"

// RandomText returns n random letters and digits, which hardly compress.
func RandomText(random *rand.Rand, n int) string {
	text := make([]byte, n)
	for i := range text {
		text[i] = letters[random.IntN(len(letters))]
	}
	return string(text)
}

// Elements returns n random strings of the given length. If the function before
// is not nil, its result is inserted ahead of each string.
func Elements(r *rand.Rand, n, length int, before func(r *rand.Rand, i int) string) (args []string) {
	for i := range n {
		if before != nil {
			args = append(args, before(r, i))
		}
		args = append(args, RandomText(r, length))
	}
	return args
}

// Texts returns the elements of an array reply as strings.
func Texts(v resp.Value) []string {
	return lists.Map(v.Elems, func(e resp.Value) string { return e.Text })
}

// ShownKeys is the largest number of keys that a message names.
const ShownKeys = 5

// Send sends a pipeline. It returns an error reply as an error.
func Send(c *resp.Client, commands ...[]string) ([]resp.Value, error) {
	replies := c.Send(commands...)
	for i, reply := range replies {
		if err := cmp.Or(c.Err, reply.Err()); err != nil {
			return nil, fmt.Errorf("%s: %w", commands[i][0], err)
		}
	}
	return replies, nil
}

// Fill sends the commands that generate adds to a server, in pipelines.
func Fill(addr string, generate func(add func(command ...string))) error {
	const pipeline = 1000
	c, err := resp.Dial(addr)
	if err != nil {
		return err
	}
	defer c.Close()
	var batch [][]string
	flush := func() {
		if err == nil {
			_, err = Send(c, batch...)
		}
		batch = batch[:0]
	}
	generate(func(command ...string) {
		if batch = append(batch, command); len(batch) == pipeline {
			flush()
		}
	})
	flush()
	return err
}
