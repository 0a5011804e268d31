package transfer

import (
	"context"
	"fmt"
)

// tidy deletes the keys that earlier runs of the copy have written, but that
// the source no longer has. An interrupted copy then ends with the same result
// as one without an interruption. Keys that the filters exclude stay.
//
// If the source has lost most of its keys, tidy deletes nothing. The source may
// have been started without its data, or emptied after the copy.
func (c *copying) tidy(ctx context.Context, from Source) error {
	if c.journal == nil || c.DryRun || c.Kinds != nil || len(c.owned.earlier) == 0 {
		return nil
	}
	has, done, err := from.holds(ctx)
	if err != nil {
		return err
	}
	defer done()
	to := newRedirectingClient(ctx, c.to)
	defer to.close()
	lost, isEmptied := 0, emptied(len(c.owned.sums), len(c.owned.earlier))
	err = c.journal.earlier(func(name []byte) error {
		if !c.owned.isLeft(name) || !c.picks(name) || c.unreadable(name) {
			return nil
		}
		if there, err := has(name); err != nil || there {
			return err
		}
		if isEmptied {
			reply, err := to.ask(name, wordExists, name)
			if string(reply.Text) == "1" {
				lost++
			}
			c.owned.forget(name)
			return err
		}
		reply, err := to.ask(name, wordDelete, name)
		if err == nil && reply.IsError() {
			err = fmt.Errorf("delete %.200q, which the source no longer has: %w", name, serverError(reply.Text))
		}
		if err != nil {
			return err
		}
		c.owned.forget(name)
		if string(reply.Text) != "0" { // 0 means that the key has also expired on the target
			c.count.Deleted.Add(1)
		}
		return c.journal.record(EventDeleted, "", LogKey{Name: name})
	})
	if err == nil && lost > 0 {
		err = fmt.Errorf("the source has lost most of the keys that were copied before (%d): they stay on the target. "+
			"If they were deleted on purpose, delete them there yourself", lost)
	}
	return err
}

// fewKeys is the number of keys that may be missing without suggesting data loss,
// provided that the source still has some keys.
const fewKeys = 1000

// emptied reports whether a source has probably lost its data, given how many
// keys it holds (has) and how many copied keys it no longer holds (gone).
func emptied(has, gone int) bool { return has == 0 || gone > max(fewKeys, has) }
