package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"

	"slotbench/targets/tend"
)

// balanceLog is the audit log of a balancer. A lock on the file keeps other
// balancers from writing to it.
type balanceLog struct {
	file *os.File
	left tend.LeftOpen // what the last run left unfinished
}

// openBalanceLog opens or creates a log, and reads from it what the last run
// left unfinished.
func openBalanceLog(path string) (l *balanceLog, err error) {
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
		return nil, errors.New("another analyze balance is writing it: wait for its end, or name another log")
	}
	left, size, err := tend.ReadMoveLog(file)
	if err != nil {
		return nil, err
	}
	if err := file.Truncate(size); err != nil { // remove the beginning of a line that a killed balancer left
		return nil, err
	}
	_, err = file.Seek(size, io.SeekStart)
	return &balanceLog{file, left}, err
}

// keep writes a line to the log. If the line announces a move, keep flushes it
// to the disk, so that the log has it before the move begins.
func (l *balanceLog) keep(line *tend.MoveLine) error {
	_, err := l.file.Write(line.Append(nil))
	if err == nil && (line.Event == tend.EventMove || line.Event == tend.EventEnd) {
		err = l.file.Sync()
	}
	if err != nil {
		return fmt.Errorf("write the log: %w", err)
	}
	return nil
}
