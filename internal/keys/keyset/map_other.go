//go:build !unix

package keyset

import (
	"errors"
	"os"
)

// mapFile returns no data, since files are not mapped into memory on this
// system. They are read as streams.
func mapFile(*os.File, int) (data []byte, unmap func(), err error) {
	return nil, nil, errors.ErrUnsupported
}

func release([]byte) {}
