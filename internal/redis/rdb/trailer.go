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
// except the end mark of a diskless transfer, or the padding of Dragonfly's last block.
func (s *Skimmer) CheckEnd() error {
	if err := s.Verify(); err != nil {
		return err
	}
	s.w.fill(BlockBytes)
	rest := s.w.buf[s.w.at:]
	isMark := len(rest) == endMarkBytes && len(bytes.Trim(rest, "0123456789abcdef")) == 0
	isPadding := len(rest) < BlockBytes && (s.Offset()+int64(len(rest)))%BlockBytes == 0
	if len(rest) > 0 && !isMark && !isPadding {
		return fmt.Errorf("RDB at offset %d: there is more data after the end of the file", s.Offset())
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
