//go:build !linux

package pairs

import "errors"

func limitFiles(int, uint64) (lift func() error, err error) {
	return nil, errors.New("only Linux can limit the files of another process: choose other -features")
}
