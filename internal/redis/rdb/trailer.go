package rdb

import (
	"bytes"
	"errors"
	"fmt"
	"io"
)

// endMarkBytes is the length of the random hexadecimal text that ends a diskless
// transfer. redis-cli --rdb cannot remove it from a pipe.
const endMarkBytes = 40

// Verify returns an error if the checksum was computed and is wrong. Next must have
// returned io.EOF.
func (s *Skimmer) Verify() error {
	if s.w.summing && s.sum != 0 && !s.right {
		return fmt.Errorf("RDB at offset %d: the checksum is wrong: the file is damaged", s.Offset()-8)
	}
	return nil
}

// CheckEnd is like Verify, but also requires that nothing follows the checksum
// except the end mark of a diskless transfer, the padding of Dragonfly's last block, or zeros,
// with which block storage fills a file up.
func (s *Skimmer) CheckEnd() error {
	if err := s.Verify(); err != nil {
		return err
	}
	s.w.fill(BlockBytes)
	rest := s.w.buf[s.w.at:]
	end := s.Offset()
	if len(rest) < BlockBytes && (end+int64(len(rest)))%BlockBytes == 0 {
		return nil
	}
	if len(rest) >= endMarkBytes && len(bytes.Trim(rest[:endMarkBytes], "0123456789abcdef")) == 0 {
		s.w.at += endMarkBytes
	}
	for ; s.w.fill(1); s.w.at = len(s.w.buf) {
		if len(bytes.TrimLeft(s.w.buf[s.w.at:], "\x00")) > 0 {
			return fmt.Errorf("RDB at offset %d: there is more data after the end of the file", end)
		}
	}
	return nil
}

// SkipKeys reads all remaining keys.
func (s *Skimmer) SkipKeys() error {
	for {
		if _, err := s.Next(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}
