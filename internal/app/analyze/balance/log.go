package balance

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"

	"slotbench/internal/redis/endpoint"
	"slotbench/targets/admin"
)

// logPath returns the path of the audit log. The default is derived from the
// URL, so that the same command finds the log again, even if the primaries have
// changed by then.
func (o *round) logPath() string {
	if o.Log != "" {
		return o.Log
	}
	_, host, _ := strings.Cut(endpoint.Redacted(o.URL), "://")
	return "balance-" + strings.Map(func(r rune) rune {
		if strings.ContainsRune(`:/\[]%`, r) {
			return '-'
		}
		return r
	}, strings.Trim(host, "/")) + ".jsonl"
}

// auditLog is the audit log of a balancer. A lock on the file keeps other
// balancers from writing to it.
type auditLog struct {
	file *os.File
	left admin.LeftOpen // what the last run left unfinished
}

// openAuditLog opens or creates a log, and reads from it what the last run
// left unfinished.
func openAuditLog(path string) (l *auditLog, err error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, fmt.Errorf("--log: %w", err)
	}
	defer func() {
		if err != nil {
			_ = file.Close()
			err = fmt.Errorf("--log %s: %w", path, err)
		}
	}()
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return nil, errors.New("another analyze balance is writing it: wait for it to finish, or use a different log file")
	}
	left, size, err := admin.ReadMoveLog(file)
	if errors.Is(err, admin.ErrNoLog) {
		return nil, fmt.Errorf("%w: name a new file", err)
	}
	if err != nil {
		return nil, err
	}
	if err := file.Truncate(size); err != nil { // drop any partial line left by a killed balancer
		return nil, err
	}
	_, err = file.Seek(size, io.SeekStart)
	return &auditLog{file, left}, err
}

// write appends a line to the log. If the line announces a move, write flushes
// it to the disk, so that the log has it before the move begins.
func (l *auditLog) write(line *admin.MoveLine) error {
	_, err := l.file.Write(line.Append(nil))
	if err == nil && (line.Event == admin.EventMove || line.Event == admin.EventEnd) {
		err = l.file.Sync()
	}
	if err != nil {
		return fmt.Errorf("write the log: %w", err)
	}
	return nil
}
