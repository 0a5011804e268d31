package keycopy

import (
	"bufio"
	"cmp"
	"context"
	"crypto/subtle"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"slotbench/internal/base/await"
	"slotbench/internal/base/lists"
	"slotbench/internal/redis/aof"
	"slotbench/internal/redis/resp"
	"slotbench/targets/nodes"
)

// The limits of loading a file.
const (
	connectLimit     = 30 * time.Second // longest wait until the server asks for the data
	memoryCheckEvery = 200 * time.Millisecond
	sendBytes        = 256 << 10
	maxCommandBytes  = 4 << 10
)

// historyID is the replication ID that the server gets. No other server uses
// it.
const historyID = "0000000000000000000000000000000000000001"

// FeedOptions holds the limits for a server that loads a file.
type FeedOptions struct {
	// MemoryBytes is how much memory the server may use; 0 means no limit.
	MemoryBytes int64
	// Sent, if not nil, counts the bytes of the files that were sent.
	Sent *atomic.Int64
}

// errRefused means that the server does not support something in the file.
var errRefused = errors.New("the server that loads the file does not support everything in it: use the same product and version that wrote the file")

// errStranger means that somebody else than the server has connected to the port that sends the file.
var errStranger = errors.New("a program without the password of the local server asked for the data, and got none: start the command again")

// errMovedSlots means that the file has a command that only a node of a cluster executes.
var errMovedSlots = errors.New("slots were moved or emptied since this log was rewritten, which only a node of a cluster can repeat: " +
	"start its server on a copy of the folder, run SAVE, and take that dump")

// Into loads the file into a server. The server must be empty and not part of a
// cluster. Afterwards it is a primary, and deletes keys that have expired. If it has
// a password, that must be its masterauth too: other local users can reach our port as well.
func (l *FileLog) Into(ctx context.Context, server *nodes.Nodes, o FeedOptions) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	defer listener.Close()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(ctx, func() { _ = listener.Close() })()
	port := strconv.Itoa(listener.Addr().(*net.TCPAddr).Port)
	if _, err := server.Do(ctx, 0, "REPLICAOF", "127.0.0.1", port); err != nil {
		return err
	}
	go watchMemory(ctx, cancel, server, o.MemoryBytes)
	if err := l.serve(ctx, listener.(*net.TCPListener), server.Access().Password, o); err != nil {
		if ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		return fmt.Errorf("%s: %w", l.Name, err)
	}
	if _, err := server.Do(ctx, 0, "REPLICAOF", "NO", "ONE"); err != nil {
		return err
	}
	info, err := server.Info(ctx, 0)
	if err != nil {
		return err
	}
	if refused := info["unexpected_error_replies"]; refused != "" && refused != "0" {
		return fmt.Errorf("%s: %s commands failed: %w", l.Name, refused, errRefused)
	}
	return nil
}

// watchMemory cancels the load if the server's memory use exceeds the given
// number of bytes. A limit of 0 disables the check.
func watchMemory(ctx context.Context, cancel context.CancelCauseFunc, server *nodes.Nodes, most int64) {
	for most > 0 && await.Pause(ctx, memoryCheckEvery) == nil {
		info, _ := server.Info(ctx, 0) // a server that does not answer is busy
		if info.Int("used_memory") > most {
			cancel(fmt.Errorf("its keys need more than the memory limit of %d MB for loading the file", most>>20))
			return
		}
	}
}

// serve waits until the server connects, and sends all files to it.
func (l *FileLog) serve(ctx context.Context, listener *net.TCPListener, password string, o FeedOptions) error {
	if err := listener.SetDeadline(time.Now().Add(connectLimit)); err != nil {
		return err
	}
	conn, err := listener.Accept()
	if err != nil {
		return fmt.Errorf("the server did not ask for the data: %w", err)
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	r := &replica{conn: conn, in: bufio.NewReaderSize(conn, maxCommandBytes), out: bufio.NewWriterSize(conn, sendBytes)}
	r.total.Store(-1)
	if err := r.greet(password); err != nil {
		return err
	}
	sent := cmp.Or(o.Sent, new(atomic.Int64))
	acknowledged := make(chan error, 1)
	for i, name := range l.files {
		if err := r.send(name, i == 0, i == len(l.files)-1, sent); err != nil {
			return fmt.Errorf("%s: %w", filepath.Base(name), err)
		}
		if i == 0 {
			go func() { acknowledged <- r.listen() }()
		}
	}
	r.total.Store(r.offset)
	_, _ = r.out.Write(resp.AppendCommand(nil, "REPLCONF", "GETACK", "*")) // Flush returns the error
	if err := r.out.Flush(); err != nil {
		return fmt.Errorf("%w (%w)", errRefused, err)
	}
	return <-acknowledged
}

// replica is the connection to the server, which acts as a replica.
type replica struct {
	conn   net.Conn
	in     *bufio.Reader
	out    *bufio.Writer
	offset int64        // number of bytes sent in the replication stream
	total  atomic.Int64 // final length of the stream; negative: not known yet
}

// greet replies to the server's commands until the server asks for the data.
// It returns an error if the password has not come before, unless that is "".
func (r *replica) greet(password string) error {
	loggedIn := password == ""
	for {
		words, err := r.command()
		if err != nil {
			return err
		}
		answer := "+OK\r\n"
		switch strings.ToUpper(words[0]) {
		case "PING":
			answer = "+PONG\r\n"
		case "AUTH":
			loggedIn = loggedIn || subtle.ConstantTimeCompare([]byte(words[len(words)-1]), []byte(password)) == 1
		case "PSYNC":
			if !loggedIn {
				return errStranger
			}
			answer = "+FULLRESYNC " + historyID + " 0\r\n"
		}
		if _, err := io.WriteString(r.conn, answer); err != nil {
			return err
		}
		if strings.EqualFold(words[0], "PSYNC") {
			return nil
		}
	}
}

// listen reads the server's acknowledgements until the server has received
// everything.
func (r *replica) listen() error {
	for {
		words, err := r.command()
		if err != nil {
			return fmt.Errorf("%w (it has ended the connection: %w)", errRefused, err)
		}
		if len(words) < 3 || !strings.EqualFold(words[1], "ACK") {
			continue
		}
		offset, err := strconv.ParseInt(words[2], 10, 64)
		if total := r.total.Load(); err == nil && total >= 0 && offset >= total {
			return nil
		}
	}
}

// command reads a command from the server. It skips empty lines, which are only
// keepalives.
func (r *replica) command() (words []string, err error) {
	var reader resp.CommandReader
	var text []byte
	for len(text) <= maxCommandBytes {
		line, err := r.in.ReadSlice('\n')
		if err != nil {
			return nil, err
		}
		text = append(text, line...)
		args, size, err := reader.Next(text, nil)
		complete := size > 0 && len(args) > 0
		if err != nil || complete {
			return lists.Map(args, func(arg []byte) string { return string(arg) }), err
		}
		text = text[size:]
	}
	return nil, fmt.Errorf("the server sent an overlong command: %.100q", text)
}

// send sends a file to the server. Only the first file may begin with a dump.
// Only the last file may end in the middle of a command or transaction. send
// leaves that part out, as a server does when it loads the file.
func (r *replica) send(name string, first, last bool, sent *atomic.Int64) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	dump, err := dumpBytes(file)
	if err != nil {
		return err
	}
	if first {
		err = r.sendDump(io.LimitReader(file, dump), dump, sent)
	} else if dump > 0 {
		err = errors.New("only the first file may begin with a dump")
	}
	if err != nil {
		return err
	}
	if err := r.sendCommands(file, sent); err != nil && (!errors.Is(err, aof.ErrTruncated) || !last) {
		return err
	}
	return nil
}

// sendDump sends the dump of a full sync. Without a dump, it sends an empty
// one.
func (r *replica) sendDump(dump io.Reader, size int64, sent *atomic.Int64) error {
	if size == 0 {
		empty := binary.LittleEndian.AppendUint64([]byte("REDIS0009\xff"), 0) // 0 means no checksum
		dump, size = strings.NewReader(string(empty)), int64(len(empty))
	}
	if _, err := fmt.Fprintf(r.out, "$%d\r\n", size); err != nil {
		return err
	}
	if _, err := io.Copy(r.out, countingReader{dump, sent}); err != nil {
		return fmt.Errorf("%w (%w)", errRefused, err)
	}
	return r.out.Flush()
}

// countingReader is a reader that counts the bytes read from it.
type countingReader struct {
	io.Reader
	sum *atomic.Int64
}

func (c countingReader) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)
	c.sum.Add(int64(n))
	return n, err
}

// sendCommands sends the commands of a file. It sends only complete
// transactions.
func (r *replica) sendCommands(file io.Reader, sent *atomic.Int64) error {
	commands := aof.Reader{In: countingReader{file, sent}}
	var held []byte
	multi := false
	for {
		args, _, err := commands.Next()
		if errors.Is(err, io.EOF) {
			if multi {
				return aof.ErrTruncated
			}
			return nil
		}
		if err != nil {
			return err
		}
		held = resp.AppendCommand(held, args...)
		switch name := strings.ToUpper(string(args[0])); {
		case name == "MULTI":
			multi = true
		case name == "EXEC" || name == "DISCARD":
			multi = false
		case name == "CLUSTER" || name == "TRIMSLOTS":
			return fmt.Errorf("%s: %w", name, errMovedSlots)
		}
		if multi {
			continue
		}
		if _, err := r.out.Write(held); err != nil {
			return fmt.Errorf("%w (%w)", errRefused, err)
		}
		r.offset += int64(len(held))
		held = held[:0]
		if cap(held) > sendBytes {
			held = nil
		}
	}
}
