//go:build !linux

package null

import "net"

// serve listens on an address and replies until the process is killed. Without epoll,
// each connection has a goroutine.
func serve(addr string, valueBytes int) error {
	listener, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		go converse(conn, newResponder(valueBytes, listener.Addr().(*net.TCPAddr).Port))
	}
}

// converse replies to the commands of a connection until it ends.
func converse(conn net.Conn, r *responder) {
	defer conn.Close()
	buffer := make([]byte, readBytes)
	var in, out []byte
	for len(in) <= maxPending {
		n, err := conn.Read(buffer)
		if err != nil {
			return
		}
		in = append(in, buffer[:n]...)
		replies, taken, refusal := r.serve(out[:0], in)
		out = replies
		in = in[:copy(in, in[taken:])]
		if _, err := conn.Write(out); err != nil || refusal != nil {
			return
		}
	}
}
