package pairs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/redis/resp"
	"slotbench/scripts/trials.d/trial"
)

// blockingForm is a blocking command, and the command that ends its wait. In both,
// A, B and C stand for keys. In push, K stands for one of these.
type blockingForm struct {
	wait, push string
	filled     int  // elements go to this many keys, from A on; XREADGROUP would take one from each
	shares     bool // all clients get the same element
	touched    bool // B is an empty stream that keeps changing, so the clients are retried in vain
}

const (
	pushToList   = "RPUSH K ELEMENT"
	pushToZset   = "ZADD K 1 ELEMENT"
	pushToStream = "XADD K * field ELEMENT"
)

var blockingForms = []blockingForm{
	{wait: "BLPOP A B C 0", push: pushToList, filled: 3},
	{wait: "BRPOP A B C 0", push: pushToList, filled: 3},
	{wait: "BLMPOP 0 3 A B C LEFT", push: pushToList, filled: 3},
	{wait: "BLMOVE A B LEFT RIGHT 0", push: pushToList, filled: 1},
	{wait: "BRPOPLPUSH A B 0", push: pushToList, filled: 1},
	{wait: "BZPOPMIN A B C 0", push: pushToZset, filled: 3},
	{wait: "BZPOPMAX A B C 0", push: pushToZset, filled: 3},
	{wait: "BZMPOP 0 3 A B C MIN", push: pushToZset, filled: 3},
	{wait: "XREAD COUNT 1 BLOCK 0 STREAMS A B 0 0", push: pushToStream, filled: 2, shares: true},
	{wait: "XREADGROUP GROUP group reader COUNT 1 BLOCK 0 STREAMS B A > >", push: pushToStream, filled: 1, touched: true},
	{wait: "XREAD COUNT 1 BLOCK 0 STREAMS A B 0 0", push: pushToStream, filled: 1, shares: true, touched: true},
}

const (
	blockedClients = 2
	maxPushDelay   = 500 * time.Microsecond // so that the clients sometimes block, and sometimes find the element
	touches        = 200                    // last about as long as maxPushDelay
	elementPrefix  = "element-"
)

// blockAndPush lets clients wait for new keys without a timeout, and adds an
// element for each of them. Each must get one.
func blockAndPush(ctx context.Context, c *client) error {
	form := blockingForms[c.random.IntN(len(blockingForms))]
	keys := []string{c.key("a", c.steps), c.key("b", c.steps), c.key("c", c.steps)}
	if form.touched {
		for _, key := range keys[:2] {
			if _, err := c.ask(ctx, "XGROUP", "CREATE", key, "group", "0", "MKSTREAM"); err != nil {
				return err
			}
		}
	}
	for len(c.waiters) < blockedClients+1 { // the last one touches
		c.waiters = append(c.waiters, c.newSession())
	}
	var got [blockedClients]resp.Value
	var errs [blockedClients]error
	var waiting sync.WaitGroup
	for i, w := range c.waiters[:blockedClients] {
		waiting.Go(func() {
			got[i], errs[i] = w.do(ctx, fill(form.wait, map[string]string{"A": keys[0], "B": keys[1], "C": keys[2]}))
		})
	}
	var errTouch error
	if form.touched {
		touch := []string{"XADD", keys[1], "MAXLEN", "0", "*", "field", "trimmed"}
		waiting.Go(func() { _, errTouch = c.waiters[blockedClients].do(ctx, slices.Repeat([][]string{touch}, touches)...) })
	}
	repeated, err := c.push(ctx, form, keys)
	waiting.Wait()
	if err == nil && !errors.Is(errTouch, errRefused) {
		err = errTouch
	}
	if err != nil {
		return err
	}
	var elements []string
	for i, err := range errs {
		element := elementIn(got[i])
		switch {
		case errors.Is(err, errRefused):
		case err != nil:
			return fmt.Errorf("although its elements were confirmed: %w", err)
		case element == "":
			return fmt.Errorf("%s has returned no element: %v", form.wait, got[i])
		case slices.Contains(elements, element) && !form.shares && !repeated:
			return fmt.Errorf("%s has returned %s to two clients", form.wait, element)
		}
		elements = append(elements, element)
	}
	_, err = c.do(ctx, append([]string{"DEL"}, keys...))
	return err
}

// push adds an element for each blocked client. repeated reports whether one may
// have been added twice.
func (c *client) push(ctx context.Context, form blockingForm, keys []string) (repeated bool, err error) {
	if err := await.Pause(ctx, trial.RandomDuration(c.random, maxPushDelay)); err != nil {
		return false, err
	}
	for i := range blockedClients {
		names := map[string]string{"K": keys[c.random.IntN(form.filled)], "ELEMENT": fmt.Sprint(elementPrefix, i)}
		_, again, err := c.insist(ctx, fill(form.push, names)...)
		if err != nil {
			return false, err
		}
		repeated = repeated || again
	}
	return repeated, nil
}

// fill returns the words of a command, with some of them replaced.
func fill(command string, names map[string]string) []string {
	words := strings.Fields(command)
	for i, word := range words {
		if name, ok := names[word]; ok {
			words[i] = name
		}
	}
	return words
}

// elementIn returns the first element in a reply, or "".
func elementIn(reply resp.Value) string {
	if strings.HasPrefix(reply.Text, elementPrefix) {
		return reply.Text
	}
	for _, part := range reply.Elems {
		if element := elementIn(part); element != "" {
			return element
		}
	}
	return ""
}
