package compat

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"slotbench/internal/redis/resp"
	"slotbench/workloads"
)

// workload returns what one run of memtier_benchmark sends.
func (m *memtier) workload() (*workloads.Spec, error) {
	spec := &workloads.Spec{
		Name: "memtier", Keys: m.lastKey - m.firstKey + 1, ValueSize: m.valueSize(), Content: "repeat:x",
		Commands: &workloads.Commands{
			Key: strings.ReplaceAll(m.prefix, "%", "%%") + "%d", First: m.firstKey,
			Verbatim: true, InTurn: true, Alike: !m.distinct, Draws: workloads.MemtierDraws,
			Blocks:    m.pattern == "P:P" || len(m.commands) > 0 && m.commands[0].pattern == "P",
			SizeByKey: m.sizePattern == "S" && m.sizeRange[0] < m.sizeRange[1],
		},
		Run: m.suggestions(),
	}
	if m.randomData {
		spec.Content = "unique"
	}
	var err error
	if len(m.commands) > 0 {
		err = m.addCommands(spec)
	} else {
		err = m.addSetsAndGets(spec)
	}
	if err != nil {
		return nil, err
	}
	if spec.Commands.Alike && m.drawsKeys(spec) && spec.Run.Connections > 1 && !spec.Commands.Blocks {
		m.note(clientsShareKeys, "all clients request the same keys in the same order, as in %s; --distinct-client-seed gives each its own", MemtierProgram)
	}
	for _, parts := range m.Output.round.transactions {
		if commandsOf(parts) > int64(m.pipeline) {
			m.note(transactionInOnePiece, "loadgen sends a transaction in one piece, but with --pipeline %d, %s waits for replies within it, "+
				"and so reaches a lower rate; for comparable figures, make --pipeline a multiple of the transaction's commands", m.pipeline, MemtierProgram)
		}
	}
	if m.Cluster && m.rate == 0 {
		m.note(onePipeline, "each client has one pipeline for the whole cluster, while %s has one for each shard", MemtierProgram)
	}
	return spec, firstFault(spec)
}

// drawsKeys reports whether a line has a key that is drawn at random.
func (m *memtier) drawsKeys(spec *workloads.Spec) bool {
	return slices.ContainsFunc(spec.Commands.Send, func(l workloads.Line) bool {
		return l.Popularity.Kind != workloads.Walk && drawsKey(l)
	})
}

func (m *memtier) valueSize() string {
	switch {
	case m.sizeList != "":
		return m.sizeList
	case m.emptyValues && m.sizeRange[1] == 0:
		return "0"
	case m.sizeRange[1] > 0:
		return fmt.Sprintf("%d-%d", max(1, m.sizeRange[0]), m.sizeRange[1])
	}
	return strconv.FormatInt(cmp.Or(m.size, memtierValueBytes), 10)
}

// suggestions returns the settings of the run. memtier_benchmark counts clients by
// thread, and requests and rates by client.
func (m *memtier) suggestions() workloads.Suggestions {
	clients := int64(m.clients * m.Threads)
	run := workloads.Suggestions{
		Connections: int(clients), Pipeline: m.pipeline, Rate: new(float64(min(m.rate*clients, maxRate))), Warmup: "0s", ReconnectEvery: m.reconnect,
	}
	if m.rate > 0 {
		run.Arrival = workloads.Constant
		run.RateIsCap = true
		run.RatePerNode = m.Cluster
	}
	if !m.Cluster {
		run.Nodes = 1
	}
	each := cmp.Or(m.requests, 10_000)
	switch {
	case m.seconds > 0:
		run.Duration = fmt.Sprintf("%ds", m.seconds)
		return run
	case m.allKeys && m.pattern == "P:P":
		each = (m.lastKey-m.firstKey)/clients + 1
	case m.allKeys && m.lastKey > m.firstKey:
		each = m.lastKey - m.firstKey // the original leaves out one key
	}
	run.Requests = each * clients
	return run
}

// popularity returns the distribution for a letter of a key pattern.
func (m *memtier) popularity(letter string) workloads.Popularity {
	keys := float64(m.lastKey - m.firstKey + 1)
	switch letter {
	case "S", "P":
		return workloads.Popularity{Kind: workloads.Walk}
	case "Z":
		return workloads.Popularity{Kind: workloads.Zipf, Exponent: new(cmp.Or(m.zipf, 1)), InOrder: true}
	case "G":
		p := workloads.Popularity{Kind: workloads.Gaussian, Deviation: new(cmp.Or(m.stddev, max(1, keys-1)/6) / keys)}
		if m.median != 0 {
			p.Mean = new((m.median - float64(m.firstKey)) / keys)
		}
		return p
	}
	return workloads.Popularity{}
}

// addSetsAndGets adds the lines of a run without --command.
func (m *memtier) addSetsAndGets(spec *workloads.Spec) error {
	set, get := "SET {key} {value}", "GET {key}"
	switch {
	case m.offset > 0:
		set = fmt.Sprintf("SETRANGE {key} %d {value}", m.offset)
		get = fmt.Sprintf("GETRANGE {key} %d -1", m.offset)
	case m.expiry[1] > 0:
		set = fmt.Sprintf("SETEX {key} {number:%d-%d} {value}", max(1, m.expiry[0]), m.expiry[1]) // the original draws even from 5-5
	}
	var round []workloads.Line
	add := func(name, command, letter string, times int64) {
		if times > 0 {
			round = append(round, workloads.Line{Command: command, Name: name, Weight: new(float64(times)), Popularity: m.popularity(letter)})
		}
	}
	add("SET", set, m.pattern[:1], m.ratio[0])
	if mget := func(keys int64) string { return "MGET" + strings.Repeat(" {key}", int(keys)) }; m.multiGet > 0 {
		add("GET", mget(m.multiGet), m.pattern[2:], m.ratio[1]/m.multiGet)
		add("GET", mget(m.ratio[1]%m.multiGet), m.pattern[2:], min(1, m.ratio[1]%m.multiGet))
	} else {
		add("GET", get, m.pattern[2:], m.ratio[1])
	}
	if m.waitRatio[1] > 0 && m.ratio[0] > 0 {
		rounds := m.waitRatio[0]/m.waitRatio[1] + 1 // the original waits only when the SETs exceed the ratio
		if rounds*int64(len(round)) >= workloads.MaxLines {
			return fmt.Errorf("--wait-ratio is not supported above %d:1", workloads.MaxLines/len(round)-2)
		}
		round = slices.Repeat(round, int(rounds))
		add("WAIT", fmt.Sprintf("WAIT %s %s", number(m.replicas[0], m.replicas[1]), number(m.waitMillis[0], m.waitMillis[1])), "", m.ratio[0])
	}
	spec.Commands.Send = round
	return nil
}

// number returns the word for a random number.
func number(low, high int64) string {
	if low == high {
		return strconv.FormatInt(low, 10)
	}
	return fmt.Sprintf("{number:%d-%d}", low, high)
}

// addCommands adds the lines of --command.
func (m *memtier) addCommands(spec *workloads.Spec) error {
	if m.hasOwnKeys && m.pattern != "P:P" {
		m.note(optionWithoutEffect, "--key-pattern has no effect on a --command, as in %s; that has --command-key-pattern", MemtierProgram)
	}
	if m.expiry[1] > 0 || m.multiGet > 0 || m.waitRatio[1] > 0 || m.offset > 0 {
		m.note(optionWithoutEffect, "--expiry-range, --multi-key-get, --wait-ratio and --data-offset have no effect on a --command, as in %s", MemtierProgram)
	}
	if spec.Commands.SizeByKey {
		return errors.New("--data-size-pattern S is not supported with --command, where the original ignores the key")
	}
	var lines []workloads.Line
	key := "{key}"
	if m.oneKey {
		key = "{key:1}"
	}
	for i, c := range m.commands {
		if c.ratio == 0 {
			continue
		}
		split, closed := resp.SplitWords([]byte(c.text), nil)
		if !closed || len(split) == 0 {
			return fmt.Errorf("--command %.60q is empty, or has a quote that is not closed", c.text)
		}
		words := make([]string, len(split))
		for j, word := range split {
			before, after, keyed := strings.Cut(string(word), "__key__")
			switch {
			case keyed:
				words[j] = workloads.Literal(before) + key + workloads.Literal(after)
			case before == "__data__":
				words[j] = "{value}"
			case strings.Contains(before, "__data__"):
				return fmt.Errorf("--command %.60q: __data__ must be a word of its own", c.text)
			default:
				words[j] = workloads.Literal(before)
			}
		}
		line := workloads.Line{Command: workloads.JoinLine(words), Weight: new(float64(c.ratio)), Popularity: m.popularity(c.pattern)}
		if m.Output.Memtier.ByLine || m.Output.ClientPrefix != "" { // the files of clients always go by line
			line.Name = fmt.Sprintf("%s %d", strings.ToUpper(words[0]), i+1)
		}
		lines = append(lines, line)
	}
	if len(lines) == 0 {
		return errors.New("every --command has --command-ratio 0, so there is nothing to send")
	}
	if m.oneKey {
		return m.setRound(spec, lines)
	}
	return m.setLines(spec, lines)
}

// setRound is setLines for --transaction, with which all commands of a round have the key of
// the first that has one.
func (m *memtier) setRound(spec *workloads.Spec, lines []workloads.Line) error {
	if first := slices.IndexFunc(lines, drawsKey); first >= 0 {
		for i := range lines {
			lines[i].Popularity = lines[first].Popularity
		}
	}
	if err := m.setLines(spec, lines); err != nil {
		return err
	}
	keyed := slices.DeleteFunc(slices.Clone(spec.Commands.Send), func(l workloads.Line) bool { return !drawsKey(l) })
	if len(keyed) > 1 || (len(keyed) == 1 && keyed[0].Weight != nil && *keyed[0].Weight > 1) {
		return errors.New("--transaction is supported only if all commands with __key__ stand between one MULTI and its EXEC: " +
			"loadgen draws a key for each request")
	}
	return nil
}

// drawsKey reports whether a line has a placeholder for a key.
func drawsKey(l workloads.Line) bool {
	return drawnKey.MatchString(l.Command + strings.Join(l.Transaction, " "))
}
