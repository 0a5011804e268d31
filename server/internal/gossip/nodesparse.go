package gossip

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"slotbench/internal/redis/slot"
)

// busOffset is the default difference between a node's bus port and its port
// for clients.
const busOffset = 10000

// minNodeFields is the number of fields in the line of a node without slots.
const minNodeFields = 8

// ParseFile reads the nodes.conf of a Redis, Valkey or slotbench node. It
// returns an error, with the line number, for any text that such a server would
// not have written. It must be strict: with a truncated file, a node could
// claim slots or vote a second time.
//
// An empty file is an error too. Since a server creates the file before it
// writes to it, callers should treat an empty file as a missing one.
func ParseFile(text []byte) (*File, error) {
	if len(text) == 0 {
		return nil, errors.New("the file is empty")
	}
	p := fileParser{file: &File{}, seen: make(map[string]bool)}
	number := 0
	for line := range strings.Lines(string(text)) {
		number++
		if !strings.HasSuffix(line, "\n") {
			return nil, fmt.Errorf("line %d is not complete: the file was cut off", number)
		}
		if err := p.line(strings.Fields(line)); err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
	}
	if err := p.check(); err != nil {
		return nil, err
	}
	return p.file, nil
}

type fileParser struct {
	file    *File
	seen    map[string]bool // ids of the nodes in the lines so far
	owned   [slot.DefaultCount]bool
	open    [slot.DefaultCount]bool
	hasVars bool // the file has the line with the epochs
	myself  bool
}

func (p *fileParser) line(fields []string) error {
	switch {
	case len(fields) == 0: // when the file becomes shorter, Redis pads it with empty lines
		return nil
	case strings.EqualFold(fields[0], "vars"):
		p.hasVars = true
		return p.parseVars(fields[1:])
	}
	return p.node(fields)
}

func (p *fileParser) parseVars(fields []string) error {
	if len(fields)%2 != 0 {
		return fmt.Errorf("%q has no value", fields[len(fields)-1])
	}
	for i := 0; i < len(fields); i += 2 {
		var to *uint64
		switch strings.ToLower(fields[i]) {
		case "currentepoch":
			to = &p.file.CurrentEpoch
		case "lastvoteepoch":
			to = &p.file.LastVoteEpoch
		case "remains":
			ranges, err := slot.ParseRanges(fields[i+1], slot.DefaultCount)
			if err != nil {
				return fmt.Errorf("remains %q: %w", fields[i+1], err)
			}
			p.file.Remains = ranges
			continue
		case "granted":
			target, list, _ := strings.Cut(fields[i+1], ":")
			ranges, err := slot.ParseRanges(list, slot.DefaultCount)
			if err != nil || len(ranges) == 0 || !IsID(target) {
				return fmt.Errorf("granted %q: want ID:SLOTS", fields[i+1])
			}
			p.file.Grants = append(p.file.Grants, Grant{Target: target, Slots: ranges})
			continue
		default: // written by a newer server
			continue
		}
		epoch, err := strconv.ParseUint(fields[i+1], 10, 64)
		if err != nil {
			return fmt.Errorf("%s %q: want a number", fields[i], fields[i+1])
		}
		*to = epoch
	}
	return nil
}

func (p *fileParser) node(fields []string) error {
	if len(fields) < minNodeFields {
		return fmt.Errorf("%d fields; a node has at least %d", len(fields), minNodeFields)
	}
	var m Member
	m.ID = fields[0]
	if !IsID(m.ID) {
		return fmt.Errorf("node id %q: want %d hex digits", m.ID, IDLen)
	}
	if p.seen[m.ID] {
		return fmt.Errorf("node %s is listed twice", m.ID)
	}
	if err := parseAddress(&m, fields[1]); err != nil {
		return err
	}
	if err := parseFlags(&m, fields[2]); err != nil {
		return err
	}
	switch {
	case m.Flags&Handshake != 0:
		return fmt.Errorf("node %s is in handshake; no server keeps such a node", m.ID)
	case m.Flags&Myself != 0 && p.myself:
		return errors.New(`a second node is "myself"`)
	case m.Flags&Myself != 0:
		p.myself = true
	}
	if fields[3] != "-" {
		m.Of = fields[3]
		if !IsID(m.Of) {
			return fmt.Errorf("primary's id %q: want %d hex digits, or -", m.Of, IDLen)
		}
	}
	ping, errPing := strconv.ParseInt(fields[4], 10, 64)
	pong, errPong := strconv.ParseInt(fields[5], 10, 64)
	epoch, errEpoch := strconv.ParseUint(fields[6], 10, 64)
	if errPing != nil || errPong != nil || errEpoch != nil {
		return fmt.Errorf("%q: want the times of ping and pong, and an epoch", strings.Join(fields[4:7], " "))
	}
	m.PingSentMillis, m.PongMillis, m.ConfigEpoch = ping, pong, epoch
	if fields[7] != "connected" && fields[7] != "disconnected" { // check only the format: no node is connected at startup
		return fmt.Errorf("link %q: want connected or disconnected", fields[7])
	}
	for _, text := range fields[minNodeFields:] {
		if err := p.slots(&m, text); err != nil {
			return err
		}
	}
	p.seen[m.ID] = true
	p.file.Members = append(p.file.Members, m)
	return nil
}

// parseAddress parses "host:port@busport,hostname,name=value…". Only host and
// port are required.
func parseAddress(m *Member, text string) error {
	address, names, _ := strings.Cut(text, ",")
	host, ports, found := strings.CutLast(address, ":")
	if !found {
		return fmt.Errorf("address %q has no port", address)
	}
	m.Host = host
	if !IsHost(m.Host) {
		return fmt.Errorf("host %q has a character that hosts cannot have", m.Host)
	}
	port, busPort, hasBusPort := strings.Cut(ports, "@")
	var err error
	if m.Port, err = parsePort(port); err != nil {
		return err
	}
	m.BusPort = m.Port + busOffset
	if hasBusPort {
		if m.BusPort, err = parsePort(busPort); err != nil {
			return err
		}
	}
	fields := strings.Split(names, ",")
	m.Hostname = fields[0]
	if !IsName(m.Hostname) {
		return fmt.Errorf("host name %q has a character that host names cannot have", m.Hostname)
	}
	for _, field := range fields[1:] {
		if err := parseAuxiliary(m, field); err != nil {
			return err
		}
	}
	return nil
}

// parseAuxiliary parses one of the fields that Redis 7.2 and later versions add
// to an address.
func parseAuxiliary(m *Member, field string) error {
	name, value, ok := strings.Cut(field, "=")
	if !ok {
		return fmt.Errorf("%q after the address: want NAME=VALUE", field)
	}
	switch name {
	case "shard-id":
		if !IsID(value) {
			return fmt.Errorf("shard id %q: want %d hex digits", value, IDLen)
		}
		m.ShardID = value
	case "nodename":
		if !IsName(value) {
			return fmt.Errorf("node name %q has a character that node names cannot have", value)
		}
		m.Nodename = value
	case "tls-port", "tcp-port":
		port, err := parsePort(value)
		if err != nil {
			return err
		}
		m.TLSPort = port
		if name == "tcp-port" && port != 0 { // the port in the address is then the TLS port
			m.Port, m.TLSPort = port, m.Port
		}
	}
	return nil // other fields belong to Valkey and are not needed here
}

func parsePort(text string) (int, error) {
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return 0, fmt.Errorf("port %q: want 0-65535", text)
	}
	return int(port), nil
}

func parseFlags(m *Member, text string) error {
next:
	for _, name := range strings.Split(strings.ToLower(text), ",") {
		switch name {
		case "noflags":
			continue
		case "primary":
			name = "master"
		case "replica":
			name = "slave"
		}
		for _, f := range flagNames {
			if f.name == name {
				m.Flags |= f.flag
				continue next
			}
		}
		return fmt.Errorf("flag %q is not known", name)
	}
	return nil
}

// slots parses "5", "5-9", "[5->-ID]" or "[5-<-ID]" from a node's line.
func (p *fileParser) slots(m *Member, text string) error {
	if text[0] == '[' {
		return p.opened(text)
	}
	ranges, err := slot.ParseRanges(text, slot.DefaultCount)
	if err != nil {
		return err
	}
	for s := range slot.In(ranges) {
		if p.owned[s] {
			return fmt.Errorf("slot %d has an owner already", s)
		}
		p.owned[s] = true
	}
	m.Slots = append(m.Slots, ranges...)
	return nil
}

func (p *fileParser) opened(text string) error {
	number, peer, _ := strings.Cut(strings.TrimSuffix(text[1:], "]"), "-")
	s, err := strconv.ParseUint(number, 10, 16)
	if err != nil || s >= uint64(slot.DefaultCount) || len(peer) != 2+IDLen || peer[1] != '-' || peer[0] != '>' && peer[0] != '<' || !IsID(peer[2:]) {
		return fmt.Errorf("open slot %q: want [SLOT->-ID] or [SLOT-<-ID]", text)
	}
	o := Opened{Slot: slot.Slot(s), Migrating: peer[0] == '>', Peer: peer[2:]}
	if p.open[s] {
		return fmt.Errorf("slot %d is open twice", s)
	}
	p.open[s] = true
	p.file.Opened = append(p.file.Opened, o)
	return nil
}

// check returns an error if a line is missing, or if lines contradict each
// other.
func (p *fileParser) check() error {
	f := p.file
	if !p.myself {
		return errors.New(`no node is "myself"`)
	}
	if !p.hasVars {
		return errors.New(`the line "vars currentEpoch … lastVoteEpoch …" is missing: the file was cut off`)
	}
	for _, m := range f.Members {
		if m.Of != "" && !p.seen[m.Of] {
			return fmt.Errorf("node %s replicates from %s, which is not listed in the file", m.ID, m.Of)
		}
		f.CurrentEpoch = max(f.CurrentEpoch, m.ConfigEpoch)
	}
	for _, o := range f.Opened {
		if !p.seen[o.Peer] {
			return fmt.Errorf("slot %d is migrating to or importing from %s, which is not listed in the file", o.Slot, o.Peer)
		}
	}
	return nil
}
