package command_test

import (
	"bytes"
	"fmt"

	"slotbench/internal/redis/peer"
	"slotbench/internal/redis/resp"
)

// run deletes all keys and runs the steps until the two servers differ. It
// returns the index of that step, or len(steps) if only the data at the end
// differ. The result mismatch describes the difference, or is "".
func (d *differ) run(steps []step) (at int, mismatch string) {
	if d.journal != nil {
		_ = d.journal.Truncate(0)
		_, _ = d.journal.Seek(0, 0)
	}
	for _, s := range append([]*peer.Conn{d.theirs}, d.turns...) {
		s.Text("FLUSHALL")
		for _, c := range d.settings {
			s.Value(c.words...) // ignore errors, since Redis 7.0 does not have all these settings
		}
	}
	if d.plant != nil {
		d.ours.Text(d.plant...)
	}
	for at, s := range steps {
		d.ours = d.turns[at%len(d.turns)]
		if mismatch := d.step(s); mismatch != "" {
			return at, mismatch
		}
		if at%compareEvery == compareEvery-1 {
			if mismatch := d.compareData(); mismatch != "" {
				return at, mismatch
			}
		}
	}
	return len(steps), d.compareData()
}

// ask sends the same commands to both servers, and returns all replies.
func (d *differ) ask(commands [][]string) (theirs, ours [][]byte) {
	d.theirs.Send(commands...)
	d.ours.Send(commands...)
	for range commands {
		theirs = append(theirs, d.theirs.Receive())
	}
	for range commands {
		ours = append(ours, d.ours.Receive())
	}
	return theirs, ours
}

// step runs one step and compares the replies. It returns a description of the
// difference, or "".
func (d *differ) step(s step) (mismatch string) {
	var words [][]string
	for _, c := range s.commands {
		words = append(words, c.words)
		if d.journal != nil {
			fmt.Fprintln(d.journal, quote(c.words))
		}
	}
	for _, key := range s.keys {
		words = append(words, []string{"OBJECT", "ENCODING", key})
	}
	theirs, ours := d.ask(words)
	for i, asked := range words {
		by := exact
		if i == 0 && s.commands[0].form != nil && s.commands[0].form.compare != nil {
			by = s.commands[0].form.compare
		} else if bytes.Equal(theirs[i], ours[i]) {
			continue
		}
		if mismatch := d.compareReplies(by, asked, theirs[i], ours[i]); mismatch != "" {
			return mismatch
		}
	}
	return ""
}

// compareReplies compares the two replies to a command. If they differ, it
// returns a description that begins with the command.
func (d *differ) compareReplies(by comparison, asked []string, theirs, ours []byte) (mismatch string) {
	defer func() {
		if mismatch != "" {
			mismatch = fmt.Sprintf("%.300s: %s", quote(asked), mismatch)
		}
	}()
	a, err := resp.Decode(theirs)
	if err != nil {
		return fmt.Sprintf("Redis replies %.100q: %v", theirs, err)
	}
	b, err := resp.Decode(ours)
	if err != nil {
		return fmt.Sprintf("slotbench replies %.100q: %v", ours, err)
	}
	return by(d, asked, a, b)
}
