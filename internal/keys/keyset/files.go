package keyset

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"golang.org/x/sync/errgroup"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/unpack"
	"slotbench/internal/text/human"
)

// This file reads one input that is a file, an archive or an append-only folder.

// readFiles reads a file, or the files of an append-only folder.
func (s *Summary) readFiles(ctx context.Context, name string, o *Options, workers []*worker) error {
	var err error
	members := o.membersOf(name)
	first := len(s.Inputs)
	for i := 0; i < len(members) && err == nil && ctx.Err() == nil; i++ {
		err = s.readMember(ctx, members[i], o, workers)
		if err != nil && members[i].name != name {
			err = fmt.Errorf("%s: %w", filepath.Base(members[i].name), err)
		}
	}
	if len(s.Inputs) > first && members[0].log != nil {
		members[0].log.count(workers[0], &s.Inputs[first])
	}
	if save := o.Inventory.SaveAt(name); save != nil && save.Log() != nil {
		dateLog(s.Inputs[first:], save)
	}
	return err
}

// readMember reads a file, or all files of an archive. It adds a note on each
// file to the summary.
func (s *Summary) readMember(ctx context.Context, p member, o *Options, workers []*worker) error {
	return eachFile(ctx, p, o, func(p member, file *unpack.File) error {
		if o.logs.Use(p.name).LeftOut {
			return nil
		}
		counter := &lineCounter{input: p.name, limit: o.BadLines - len(s.Bad)}
		note, err := s.readInput(ctx, p, file, o, workers, counter)
		if s.noteDuplicate(p.name, err) {
			return nil
		}
		if note == nil {
			return err
		}
		note.Lines += counter.line
		s.Lines += note.Lines
		s.Bad = append(s.Bad, counter.bad...)
		s.Inputs = append(s.Inputs, *note)
		if note.doubt != "" {
			s.overlaps.Add(takenForKeys(p.name, note.doubt))
		}
		return err
	})
}

// errEmpty is the error for a file without content, which a failed copy or export leaves.
var errEmpty = errors.New("the file is empty: make or copy it again")

// readInput reads an open file with the workers, and returns a note on it. If
// the file is a part, it returns no note, since the part contains notes on the
// inputs that it was made of.
func (s *Summary) readInput(ctx context.Context, p member, file *unpack.File, o *Options, workers []*worker, counter *lineCounter) (*Note, error) {
	in, err := open(p, file, o)
	if err != nil {
		return nil, err
	}
	defer in.close()
	if in.note.Format == Part {
		return nil, s.addPart(in, o)
	}
	if file.Name != "" && (in.note.Format == RDB || in.note.Format == AOF) { // the inventory has not seen it
		return nil, errors.New("a backup in an archive that is read as a stream: unpack the archive and name the folder")
	}
	if in.note.Empty && p.log == nil && p.name != "-" && file.Name == "" {
		return nil, errEmpty
	}
	if err := s.parts.checkRecipe(inputName(p.name), o.recipe(false), o); err != nil {
		return nil, err
	}
	if o.DBs != nil && !in.mayTellDBs() {
		return nil, fmt.Errorf("%s: %w", in.note.Format, errNoDBs)
	}
	o.noteFormat(in.note.Format)
	if in.note.Format == Monitor && o.keysListed {
		in.log.opsOnly = true
		in.note.Notices.Addf(OpsOnly, "only its operations are counted; the keys are those of the other inputs")
	}
	if in.note.Format == RDB {
		in.origins = o.origins
	}
	counter.line = in.headerLines
	for _, w := range workers {
		w.log = in.log
		w.use = o.logs.Use(p.name)
		w.period = Period{}
		w.micros = 0
		w.keepsQuotes = in.keepsQuotes
		w.keptQuotes = 0
	}
	if in.sequential != nil {
		err = in.sequential(in, ctx, o, workers)
	} else {
		err = in.readInParallel(ctx, o, workers, counter)
	}
	for _, w := range workers {
		in.note.Period = in.note.Period.Join(w.period)
	}
	if kept := lists.SumOf(workers, func(w *worker) int64 { return w.keptQuotes }); kept > 0 {
		in.note.Notices.Addf(FormatGuessed, "quotes count as a part of the name in %s, since other lines have none: --input lines removes them",
			human.Counted(kept, "line"))
	}
	if in.log != nil {
		in.note.joined = in.log.joined
	}
	in.note.UnpackBusy = file.Waited()
	if err == nil && p.log == nil && in.note.Lines+counter.line == in.headerLines {
		in.note.Notices.Addf(EmptyInput, "holds no keys")
	}
	if in.log != nil && p.log == nil {
		in.log.count(workers[0], &in.note)
	}
	s.addThirds(workers)
	return &in.note, err
}

// readInParallel lets all workers read blocks of the input.
func (in *input) readInParallel(ctx context.Context, o *Options, workers []*worker, counter *lineCounter) error {
	if in.note.Format == Monitor && o.VisitCommand != nil {
		workers = workers[:1]
	}
	var group errgroup.Group
	for _, w := range workers {
		group.Go(func() error { return w.readBlocks(ctx, in, counter, o.Progress) })
	}
	return group.Wait()
}
