package top

import (
	"encoding/json"
	"errors"
	"math"
	"time"

	"slotbench/internal/app/analyze/dump"
	"slotbench/internal/app/analyze/report"
	"slotbench/internal/keys/keyset"
	"slotbench/internal/keys/partfile"
	"slotbench/internal/redis/rdb"
	"slotbench/internal/redis/slot"
)

// partTop is the number of heaviest keys that a part lists for each
// measure. A part is a file with the results of reading some inputs. Other
// commands can read and combine several parts.
const partTop = 256

// topSection holds the heaviest keys by each measure, in the format of a part
// (partfile/FIELDS.md).
type topSection struct {
	Estimated uint64                           `json:"estimated_keys,omitempty"` // keys of running servers about which something was guessed
	AllSized  bool                             `json:"all_sized,omitempty"`      // their sizes and uses were read all the same
	By        map[string]partfile.List[topRow] `json:"by"`
	// ByType has the heaviest key of each type, by each measure of size. It is nil if that is unknown.
	ByType       map[string]partfile.List[topRow] `json:"by_type,omitzero"`
	GuessedTypes uint64                           `json:"guessed_types,omitempty"`
}

// topRow is a key of a topSection. Fields that the input lacks are omitted.
type topRow struct {
	Key        partfile.Text `json:"key"`
	Cut        bool          `json:"key_cut,omitempty"`
	Slot       slot.Slot     `json:"slot"`
	DB         *int          `json:"db,omitempty"`
	Bytes      *uint64       `json:"bytes,omitempty"`
	TableBytes uint64        `json:"table_bytes,omitempty"`
	Ops        *uint64       `json:"ops,omitempty"`
	Type       string        `json:"type,omitempty"`
	Encoding   string        `json:"encoding,omitempty"`
	Elements   uint64        `json:"elements,omitempty"`
	TTL        *int64        `json:"ttl_ms,omitempty"` // -1 if the key never expires
	Idle       *uint64       `json:"idle,omitempty"`   // seconds
}

func newTopRow(k *rankedKey) topRow {
	row := topRow{Key: partfile.Text(k.text), Cut: k.cut, Slot: k.slot, Elements: k.Elements, TableBytes: k.TableBytes}
	row.DB = report.Known(k.DB, k.HasDB)
	row.Bytes = report.Known(k.Bytes, k.HasBytes)
	row.Ops = report.Known(k.Ops, k.HasOps)
	row.Idle = dump.IdleOf(&k.Key)
	if k.HasKind {
		row.Type = k.Kind.String()
		row.Encoding = k.Encoding.String()
	}
	if k.HasTTL {
		left := int64(-1)
		if k.TTL != keyset.NoTTL {
			left = k.LeftMillis
		}
		row.TTL = &left
	}
	return row
}

// ranked returns the key of a row, without its weight.
func (row *topRow) ranked() rankedKey {
	k := keyset.Key{Count: 1, Elements: row.Elements, TableBytes: row.TableBytes}
	if row.DB != nil {
		k.HasDB = true
		k.DB = *row.DB
	}
	if row.Bytes != nil {
		k.HasBytes = true
		k.Bytes = *row.Bytes
	}
	if row.Ops != nil {
		k.HasOps = true
		k.Ops = *row.Ops
	}
	if row.Type != "" {
		k.HasKind = true
		k.Kind = rdb.ParseKind(row.Type)
		k.Encoding = rdb.ParseEncoding(row.Encoding)
	}
	if row.Idle != nil {
		k.SetIdle(time.Duration(min(*row.Idle, math.MaxUint32)) * time.Second)
	}
	k.HasTTL = row.TTL != nil
	if k.HasTTL && *row.TTL >= 0 {
		k.LeftMillis = *row.TTL
		k.TTL = keyset.ClassOf(time.Duration(k.LeftMillis) * time.Millisecond)
	}
	return rankedKey{rankedName{k.DB, string(row.Key)}, 0, row.Slot, row.Cut, k}
}

var errTopTooLarge = errors.New("a summary file ranks only the first 256 keys: use --top 256 or less, or read the input that it " +
	"was made from")

// VisitPart adds the ranked keys of a part.
func (r *Rankers) VisitPart(f *partfile.File) error {
	if f.Top == nil {
		return report.NoNamesError(f)
	}
	var section topSection
	if err := partfile.Decode(f.Top, &section); err != nil {
		return err
	}
	rows := section.By[r.by.name]
	if len(rows) >= partTop && r.top > partTop {
		return errTopTooLarge
	}
	own := newLeaders(r.top)
	if r.by.NeedsEveryKey() || !section.AllSized {
		own.estimated = section.Estimated
	}
	if err := r.addRows(rows, own.insert); err != nil {
		return err
	}
	own.types.missing = section.ByType == nil
	if r.by.isSize() {
		own.types.guessed = section.GuessedTypes
	}
	if err := r.addRows(section.ByType[r.by.name], func(k rankedKey) { own.types.of(k.Kind).insert(k) }); err != nil {
		return err
	}
	r.list = append(r.list, own)
	return nil
}

// addRows checks and weighs the keys of a part, and passes them to insert.
func (r *Rankers) addRows(rows []topRow, insert func(rankedKey)) error {
	for i := range rows {
		k := rows[i].ranked()
		if int(k.slot) >= int(slot.DefaultCount) || !r.by.has(&k.Key) {
			return partfile.Damaged(errors.New("a ranked key lacks the value that it is ranked by"))
		}
		k.weight = r.by.weight(&k.Key)
		insert(k)
	}
	return nil
}

// LargestIn returns the largest key of a part that has names, or nil if none of its keys has a size.
func LargestIn(f *partfile.File) (*keyset.Key, error) {
	r := NewRankers(MeasureNamed("bytes"), 1)
	if err := r.VisitPart(f); err != nil || len(r.list[0].list) == 0 {
		return nil, err
	}
	largest := r.list[0].list[0]
	largest.Text = []byte(largest.text)
	return &largest.Key, nil
}

// ForPart returns the rankers whose keys a part lists, one for each measure.
func ForPart() (all []*Rankers) {
	for i := range topMeasures {
		all = append(all, NewRankers(&topMeasures[i], partTop))
	}
	return all
}

// Section returns the section of a part that lists the keys of rankers.
func Section(rankers []*Rankers) (json.RawMessage, error) {
	top := topSection{AllSized: true, By: map[string]partfile.List[topRow]{}, ByType: map[string]partfile.List[topRow]{}}
	missing := false
	for _, r := range rankers {
		all := r.joined(&keyset.Logged{}) // no logged keys, since the sums already contain them
		top.AllSized = top.AllSized && (r.by.NeedsEveryKey() || all.estimated == 0)
		top.Estimated = max(top.Estimated, all.estimated)
		for _, k := range all.sorted() {
			top.By[r.by.name] = append(top.By[r.by.name], newTopRow(&k))
		}
		missing = missing || all.types.missing
		top.GuessedTypes = max(top.GuessedTypes, all.types.guessed)
		for _, k := range all.types.sorted() {
			top.ByType[r.by.name] = append(top.ByType[r.by.name], newTopRow(&k))
		}
	}
	if missing {
		top.ByType = nil
	}
	return partfile.Encode(top)
}
