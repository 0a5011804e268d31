package main

import (
	"context"
	"errors"
	"fmt"

	"slotbench/internal/app/analyze/merge"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/partfile"
)

// refusePart rejects a part as an input when --templates is set, since a part
// does not record each template's load per node.
func refusePart(*partfile.File) error {
	return errors.New("--templates: a summary file does not say how a key pattern's keys are spread over the nodes; run analyze templates on the summary files instead")
}

// writePart reads the inputs, and writes the results to standard output as a
// part. Later commands can combine several summary files.
func (p *program) writePart(ctx context.Context, o *keysOptions, inputs []string, read keyset.Options) error {
	c := merge.New(!o.noNames)
	read.VisitPart = c.VisitPart
	if !o.noNames {
		read.Visit = c.Visit
	}
	summary, err := p.read(ctx, &o.reading, inputs, read)
	if summary == nil {
		return err
	}
	// A summary file is usually that of one node. What is missing shows when it is read.
	p.dropNotices(keyset.MissingKeys, keyset.MissingRequests)
	file, failure := c.Part(summary)
	if failure == nil {
		failure = partfile.Write(p.stdout, file)
	}
	if failure != nil {
		failure = fmt.Errorf("write the summary file: %w", failure)
	}
	return errors.Join(err, failure)
}
