package replay

import (
	"context"
	"errors"
	"fmt"
	"io"
)

// maxChecked limits how much of a file Check reads: it looks for an operation
// that can be replayed among the first maxChecked lines or operations. If the
// file is longer, it assumes that one follows.
const maxChecked = 100_000

// Check reads the beginning of every file that can be opened again. It returns
// an error for the first file that is unreadable or has an unknown format, or if
// no file contains an operation.
func (o *Options) Check() error {
	var empty []error
	for _, name := range o.Files {
		if !Rereadable(name) {
			continue
		}
		var reasons error // why the traces of this file have no operation
		err := o.eachTrace(context.Background(), name, func(in *input) error {
			why := in.whyEmpty()
			if why == "" {
				return errEnough
			}
			reasons = errors.Join(reasons, fmt.Errorf("%s: no operation of a %s trace is in it: %s", in.name, in.format, why))
			return nil
		})
		switch {
		case errors.Is(err, errEnough):
		case err != nil:
			return err
		case reasons != nil:
			empty = append(empty, reasons)
		}
	}
	if len(empty) > 0 && len(empty) == len(o.Files) {
		return errors.Join(empty...)
	}
	return nil
}

// whyEmpty returns the reason why no operation of a file can be replayed, or ""
// if one can be.
func (in *input) whyEmpty() string {
	var e entry
	badLines, skippedEntries, first := 0, 0, ""
	for range maxChecked {
		err := in.next(&e)
		var bad fault
		var skipped skip
		switch {
		case errors.Is(err, io.EOF) && badLines+skippedEntries == 0:
			return "it is empty"
		case errors.Is(err, io.EOF) && badLines == 0:
			return fmt.Sprintf("%d operations, none of a kind that is replayed", skippedEntries)
		case errors.Is(err, io.EOF):
			return fmt.Sprintf("%d bad lines, the first of them: %s", badLines, first)
		case errors.As(err, &bad):
			badLines++
			if badLines == 1 {
				first = in.where() + ": " + bad.reason
			}
		case errors.As(err, &skipped):
			skippedEntries++
		default:
			return "" // an operation was found, or the replay will report the error itself
		}
	}
	return ""
}
