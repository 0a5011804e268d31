package plane

import (
	"bufio"
	"crypto/hmac"
	"encoding/json"
	"errors"
	"net"

	"slotbench/server/internal/bus"
	"slotbench/server/internal/raft"
)

// hello is the first frame of each side of a link. It says who is there, and
// holds for all later frames: a node that changes its id or its cluster closes
// its links.
//
// The first version of the protocol had only From, To and Proof, and only the
// dialling node sent a hello. Such a node gets no answer, and gives none.
type hello struct {
	From  uint64 `json:"from"`            // number of the node that sends it
	To    uint64 `json:"to"`              // number of the node that it wants to reach; 0: any node at the address
	Proof []byte `json:"proof,omitempty"` // shows that the sender knows the password; see prove

	Cluster string `json:"cluster,omitempty"` // id of the sender's cluster; "": it has none yet
	Host    string `json:"host,omitempty"`    // the host that the sender announces; "": the one from which it connects
	BusPort int    `json:"busPort,omitempty"` // 0: the sender has the first version

	Reserve bool `json:"reserve,omitempty"` // the connection is no link, but a reservation; see Plane.reserve
}

// frame returns the hello as a frame.
func (h hello) frame() []byte {
	text, _ := json.Marshal(h) // never fails
	return newFrame(helloFrame, text)
}

// parseHello parses the content of a hello frame.
func parseHello(content []byte) (h hello, err error) {
	if err = json.Unmarshal(content, &h); err == nil && h.From == 0 {
		err = errors.New("the hello names no node")
	}
	return h, err
}

// errNoProof means that a node has dialled without the password.
var errNoProof = errors.New("a node does not know the password: start it with --masterauth")

// greet begins a connection that another node has dialled, and returns that
// node's hello. password is what it must know, or "".
func greet(conn net.Conn, from *bufio.Reader, password string) (hello, error) {
	greeting, nonce := newGreeting()
	if _, err := conn.Write(greeting); err != nil {
		return hello{}, err
	}
	frameKind, content, err := readFrame(from)
	if err != nil {
		return hello{}, err
	}
	if frameKind != helloFrame {
		return hello{}, errors.New("the first frame is not a hello")
	}
	h, err := parseHello(content)
	if err == nil && password != "" && !hmac.Equal(h.Proof, prove(password, nonce)) {
		err = errNoProof
	}
	return h, err
}

// sayHello begins a connection that this node has dialled.
func (p *Plane) sayHello(conn net.Conn, h hello) error {
	nonce, err := readGreeting(conn)
	if err != nil {
		return err
	}
	_, password := p.config.Node.Passwords()
	h.Proof = prove(password, nonce)
	_, err = conn.Write(h.frame())
	return err
}

// envelope returns a message without a part from the sender of the hello. dialled
// is the address that this node has dialled, or "".
func (h hello) envelope(conn net.Conn, dialled string) raft.Message {
	origin := raft.Origin{Bus: dialled, Host: bus.HostOf(conn.RemoteAddr()), At: bus.HostOf(conn.LocalAddr())}
	switch {
	case dialled != "" || h.BusPort == 0:
	case h.Host != "":
		origin.Bus = addrOf(h.Host, h.BusPort)
	default:
		origin.Bus = addrOf(origin.Host, h.BusPort)
	}
	return raft.Message{From: h.From, For: h.To, Cluster: h.Cluster, Origin: origin}
}

// isFor reports whether a message is meant for the node that sends this hello.
func (h hello) isFor(m raft.Message) bool {
	return (m.For == 0 || m.For == h.From) && (m.Cluster == "" || h.Cluster == "" || m.Cluster == h.Cluster)
}
