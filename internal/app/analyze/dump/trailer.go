package dump

import (
	"bytes"
	"io"
)

// Trailer passes rows on, and gives the last one the field cluster. Rows alone cannot tell the nodes
// without keys or the owners of empty slots. The last row has them, so that an export that was cut
// short does not pass for a cluster with empty nodes.
type Trailer struct {
	out    io.Writer
	isJSON bool
	held   []byte // the end of the latest row
}

// NewTrailer returns a Trailer for csv or jsonl.
func NewTrailer(out io.Writer, format string) *Trailer {
	return &Trailer{out: out, isJSON: format == "jsonl"}
}

// Write takes whole rows, and holds back the end of the last.
func (t *Trailer) Write(rows []byte) (int, error) {
	if len(rows) == 0 {
		return 0, nil
	}
	end := "\n"
	if t.isJSON {
		end = "}\n"
	}
	body := bytes.TrimSuffix(rows, []byte(end))
	_, err := t.out.Write(t.held)
	if err == nil {
		_, err = t.out.Write(body)
	}
	t.held = append(t.held[:0], rows[len(body):]...)
	return len(rows), err
}

// End completes the last row, if there is one. cluster is a clustermap.Cell, or "".
func (t *Trailer) End(cluster string) error {
	if len(t.held) == 0 {
		return nil
	}
	if t.isJSON && cluster != "" {
		cluster = `,"cluster":"` + cluster + `"`
	}
	_, err := io.WriteString(t.out, cluster+string(t.held))
	return err
}
