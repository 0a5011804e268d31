package keycopy

import "slotbench/internal/redis/resp"

// There are two ways to send a transaction. Each exchange returns the reply to EXEC, or the first refusal.

// inOneWrite sends a transaction in one round trip. After a refusal, the server may have carried out the later commands.
func inOneWrite(commands [][][]byte) exchange {
	return func(l *link) (resp.Reply, error) {
		l.out = resp.AppendCommand(l.out, "MULTI")
		for _, words := range commands {
			l.queue(words...)
		}
		l.out = resp.AppendCommand(l.out, "EXEC")
		if err := l.send(); err != nil {
			return resp.Reply{}, err
		}
		refusal := ""
		for range len(commands) + 1 {
			reply, err := l.next()
			if err != nil {
				return reply, err
			}
			if reply.IsError() && refusal == "" {
				refusal = string(reply.Text)
			}
		}
		reply, err := l.next()
		if err == nil && refusal != "" {
			reply = errorReply(refusal)
		}
		return reply, err
	}
}

// stepwise sends each command of a transaction only when the server has queued the one before it.
// After a refusal, no server has carried out any.
func stepwise(commands [][][]byte) exchange {
	return func(l *link) (resp.Reply, error) {
		ask := func(words ...[]byte) (resp.Reply, error) { return singleCommand(words)(l) }
		if reply, err := ask([]byte("MULTI")); err != nil || reply.IsError() {
			return reply, err
		}
		for _, words := range commands {
			reply, err := ask(words...)
			if err != nil {
				return reply, err
			}
			if reply.IsError() {
				refusal := errorReply(string(reply.Text))
				if reply, err = ask([]byte("DISCARD")); err == nil && reply.IsError() {
					_, err = ask([]byte("EXEC")) // after a refused DISCARD, it only ends the transaction
				}
				return refusal, err
			}
		}
		return ask([]byte("EXEC"))
	}
}

func errorReply(text string) resp.Reply { return resp.Reply{Kind: resp.Error, Text: []byte(text)} }
