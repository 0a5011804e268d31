package preflight

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"slotbench/internal/app/engine/removal"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/keyspec"
	"slotbench/internal/redis/redisclient"
	"slotbench/internal/redis/slot"
)

// prober finds out which commands a node lets the user send, and changes no data for that.
// It has two safeguards, of which each is enough:
//
//   - A probe names keys and channels that nobody uses, and runs no script. If the node carries
//     it out, as it does for a user without MULTI, the prober removes those keys.
//   - A probe is queued after MULTI, where the node checks it, and then discarded. Each has a
//     transaction of its own, because Dragonfly carries out whatever follows a refused command.
//
// No EXEC ever follows. So if the user may not send DISCARD, closing the connection does its job.
type prober struct {
	connect func() redisclient.Client // its clients are pinned, and have no retries
	client  redisclient.Client
	mark    string // appended to the names of keys and channels

	queues  bool   // the node holds commands back after MULTI
	remover string // UNLINK or DEL; "" if the user may send neither
}

// newProber returns a prober for a node. Keys without a hash tag get one that leads to
// this node, since Dragonfly checks no permission of a command that it redirects.
// The caller must call close.
func newProber(connect func() redisclient.Client, t *slot.Topology, node int) *prober {
	return &prober{connect: connect, client: connect(), mark: ":permission:" + slot.RandomTag(t, node)}
}

// close closes the connection, which ends any transaction. A failure to close does not matter.
func (p *prober) close() { _ = p.client.Close() }

// tryRemovers returns the node's error replies to UNLINK and DEL of a key. It must precede try.
func (p *prober) tryRemovers(ctx context.Context, key string) (unlink, del, err error) {
	if p.queues, err = p.begin(ctx); err != nil {
		return nil, nil, err
	}
	replies, err := p.send(ctx, [][]any{{removal.Unlink, key + p.mark}, {removal.Delete, key + p.mark}})
	if err != nil {
		return nil, nil, err
	}
	for _, reply := range replies {
		if lackOf(reply.Err()) == lacksNothing {
			p.remover = fmt.Sprint(reply.Args()[0])
		}
	}
	return replies[0].Err(), replies[1].Err(), nil
}

// try returns the node's error reply to the probe of each command, or nil if it has none.
// That includes the probes that cannot be sent safely to a node that would carry them out.
func (p *prober) try(ctx context.Context, commands [][]any) (answers []error, err error) {
	answers = make([]error, len(commands))
	if !p.queues && p.remover == "" {
		return answers, nil
	}
	var probes [][]any
	var keys []string
	var positions []int // of each probe's command
	for i, command := range commands {
		if p.queues || !occupiesConnection(command) {
			probe, itsKeys := p.probeOf(command)
			probes = append(probes, probe)
			keys = append(keys, itsKeys...)
			positions = append(positions, i)
		}
	}
	replies, err := p.send(ctx, probes)
	for i, reply := range replies {
		answers[positions[i]] = reply.Err()
	}
	if !p.queues && p.remover != "" {
		err = errors.Join(err, p.remove(context.WithoutCancel(ctx), keys))
	}
	return answers, err
}

// confirm returns the node's error reply to a command whose probe it has refused. An ACL can list
// whole names, such as ~jobs, which no probe has. So the command itself is queued, alone, and only
// once the node has begun the transaction. Where that cannot be done, the refusal stands.
func (p *prober) confirm(ctx context.Context, command []any, refusal error) (answer, err error) {
	if !p.queues {
		return refusal, nil
	}
	open, err := p.begin(ctx)
	if !open && err == nil {
		// The last transaction may still be open, for a user without DISCARD. Each product words
		// that error differently, so only an OK on a new connection shows that commands are queued.
		p.close()
		p.client = p.connect()
		open, err = p.begin(ctx)
	}
	if !open {
		return refusal, err
	}
	var batch redisclient.Batch
	reply := batch.Add(command...)
	batch.Add("DISCARD")
	if err := p.client.Send(ctx, batch); err != nil {
		return refusal, err
	}
	return reply.Err(), nil
}

// begin sends MULTI, and reports whether the node has begun a transaction.
func (p *prober) begin(ctx context.Context) (open bool, err error) {
	answer, err := p.do(ctx, "MULTI")
	return err == nil && answer == nil, err
}

// send sends probes in one pipeline, and returns their replies.
func (p *prober) send(ctx context.Context, probes [][]any) ([]*redisclient.Reply, error) {
	var batch redisclient.Batch
	replies := make([]*redisclient.Reply, len(probes))
	for i, probe := range probes {
		if p.queues {
			batch.Add("DISCARD")
			batch.Add("MULTI")
		}
		replies[i] = batch.Add(probe...)
	}
	if p.queues {
		batch.Add("DISCARD")
	}
	if err := p.client.Send(ctx, batch); err != nil {
		return nil, err
	}
	p.queues = p.queues && !slices.ContainsFunc(replies, wasCarriedOut)
	return replies, nil
}

// wasCarriedOut reports whether a reply is the result of its command.
func wasCarriedOut(reply *redisclient.Reply) bool {
	value, err := reply.Result()
	return errors.Is(err, redisclient.ErrNil) || (err == nil && value != "QUEUED")
}

// remove removes keys, each with a command of its own, since they may be in different slots.
func (p *prober) remove(ctx context.Context, keys []string) error {
	var batch redisclient.Batch
	for _, key := range slices.Compact(slices.Sorted(slices.Values(keys))) {
		batch.Add(p.remover, key)
	}
	return p.client.Send(ctx, batch)
}

// do sends a command. It returns the server's error reply as answer, and any other error as err.
func (p *prober) do(ctx context.Context, command ...any) (answer, err error) {
	err = p.client.Do(ctx, command...).Err()
	if redisclient.IsErrorReply(err) {
		return err, nil
	}
	return nil, err
}

// probeOf returns the probe for a command, and its keys.
func (p *prober) probeOf(command []any) (probe []any, keys []string) {
	words := asWords(command)
	probe = slices.Clone(command)
	known := keyspec.Find(words)
	if known == nil { // the removal of an object that does not exist
		return probe, nil
	}
	found, _ := known.Keys(nil, words) // the node refuses a malformed command
	for _, key := range found {
		name := string(words[key.Arg]) + p.mark
		probe[key.Arg] = name
		keys = append(keys, name)
	}
	switch {
	case known.Is(keyspec.Publishes):
		probe[1] = string(words[1]) + p.mark
	case known.Script():
		probe[1] = "return 1" // as a SHA-1 or a function's name, it is unknown
	}
	return probe, keys
}

// occupiesConnection reports whether a node that carries a command out may answer no further one.
func occupiesConnection(command []any) bool {
	words := asWords(command)
	return keyspec.Of(strings.ToUpper(string(words[0]))).Is(keyspec.Subscribes) || keyspec.Blocks(words)
}

func asWords(command []any) [][]byte {
	return lists.Map(command, func(word any) []byte { return fmt.Append(nil, word) })
}
