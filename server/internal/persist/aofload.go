package persist

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"slotbench/internal/redis/aof"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/resp"
	"slotbench/server/internal/ancestry"
)

// AOFKeys receives the content of an append-only file, and creates its keys.
type AOFKeys interface {
	// Load loads the keys of the RDB file with which an append-only file may
	// begin. It returns the RDB file's size, and a reader for the bytes after
	// it.
	Load(ctx context.Context, in io.Reader) (bytes int64, rest io.Reader, err error)
	// Commands returns an AOFApplier for one file. Each file needs a new one,
	// since a transaction cannot continue in the next file.
	Commands() AOFApplier
}

// AOFApplier runs the commands of one file. Apply returns the reply.
type AOFApplier interface {
	Apply(args [][]byte, size int) (reply []byte)
}

// AOFLoaded describes what was loaded.
type AOFLoaded struct {
	Files    int
	Bytes    int64
	Commands int64
	CutBytes int64             // size of the incomplete tail that was removed from the file
	Position ancestry.Position // of the loaded data; unknown if the files do not say
}

// ErrDamaged means that an append-only file cannot be read completely.
var ErrDamaged = errors.New("the append-only file is damaged")

// aofLoader loads the files that a manifest lists.
type aofLoader struct {
	folder       aofFolder
	keys         AOFKeys
	cutTruncated bool // aof-load-truncated
	loaded       AOFLoaded
}

// loadFile loads one file. Only the last file may end within a command or
// transaction, as after a crash. loadFile removes this incomplete tail.
func (l *aofLoader) loadFile(ctx context.Context, name string, last bool) error {
	file, err := os.Open(name)
	if err != nil {
		return fmt.Errorf("%w: the manifest names a file that cannot be read: %w", ErrDamaged, err)
	}
	defer file.Close()
	head := make([]byte, rdbHeadBytes)
	n, err := io.ReadFull(file, head)
	if err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return err
	}
	commands := &aof.Reader{In: io.MultiReader(bytes.NewReader(head[:n]), file)}
	if _, _, isRDB := rdb.Magic(head[:n]); isRDB {
		if commands.Offset, commands.In, err = l.keys.Load(ctx, commands.In); err != nil {
			return fmt.Errorf("%w: %s: the RDB file at its head: %w", ErrDamaged, name, err)
		}
		l.loaded.Position = ReadPosition(io.NewSectionReader(file, 0, commands.Offset))
	}
	whole, err := l.apply(ctx, commands)
	l.loaded.Files++
	l.loaded.Bytes += whole
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case !errors.Is(err, aof.ErrTruncated):
		return fmt.Errorf("%w: %s, offset %d: %w. Keep a copy of the folder, then cut the file there with redis-check-aof --fix",
			ErrDamaged, name, commands.Offset, err)
	case !last:
		return fmt.Errorf("%w: %s, offset %d: %w, and other files follow", ErrDamaged, name, whole, err)
	case !l.cutTruncated:
		return fmt.Errorf("%w: %s, offset %d: %w. Set aof-load-truncated to yes to discard the incomplete part", ErrDamaged, name, whole, err)
	}
	return l.cut(name, whole)
}

// cut truncates a file to the length given by whole.
func (l *aofLoader) cut(name string, whole int64) error {
	info, err := os.Stat(name)
	if err != nil {
		return err
	}
	l.loaded.CutBytes = info.Size() - whole
	l.folder.log.Warn("the append-only file ends within a command or transaction, which is cut off", "file", name, "offset", whole, "bytes", l.loaded.CutBytes)
	return os.Truncate(name, whole)
}

// apply runs a file's commands. It returns the offset after the last complete
// command or transaction.
func (l *aofLoader) apply(ctx context.Context, f *aof.Reader) (whole int64, err error) {
	keys := l.keys.Commands()
	multi := false
	counter := aofCounter{position: l.loaded.Position}
	whole = f.Offset
	for ctx.Err() == nil {
		began := f.Offset
		args, size, err := f.Next()
		switch {
		case errors.Is(err, io.EOF) && multi:
			return whole, aof.ErrTruncated
		case errors.Is(err, io.EOF):
			counter.annotated(f.Annotations)
			l.loaded.Position = counter.position
			return f.Offset + int64(f.Ahead()), nil // the end may consist of annotations, which Next skips
		case err != nil:
			return whole, err
		}
		name := string(args[0])
		switch {
		case strings.EqualFold(name, "multi"):
			multi = true
		case strings.EqualFold(name, "exec"), strings.EqualFold(name, "discard"):
			multi = false
		}
		if refused := refusal(keys.Apply(args, size)); refused != "" {
			f.Offset = began
			return whole, fmt.Errorf("%.32q is answered with %q", name, refused)
		}
		l.loaded.Commands++
		counter.annotated(f.Annotations)
		counter.applied(name, size-len(f.Annotations))
		if !multi {
			l.loaded.Position = counter.position
			whole = f.Offset
		}
	}
	return whole, ctx.Err()
}

// refusal returns the first error in a reply, or "" if there is none. It also
// finds errors within the reply of EXEC. An error means that the file is
// damaged, because only successful commands are written to it.
func refusal(reply []byte) string {
	if len(reply) == 0 || reply[0] != '-' && reply[0] != '*' {
		return ""
	}
	v, err := resp.Decode(reply)
	if err != nil {
		return err.Error()
	}
	for _, part := range append(v.Elems, v) {
		if err := part.Err(); err != nil {
			return err.Error()
		}
	}
	return ""
}

// rdbHeadBytes is the length of the header that identifies an RDB file.
const rdbHeadBytes = 9
