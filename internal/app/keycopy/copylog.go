// The log of a copy lists the keys that it writes. Each line is a JSON object.
// The log records which keys were about to be written, and which have been.
// When an interrupted copy continues, it reads from the log which keys of the
// target it has written itself.
//
//	{"event":"begin","schema":3,"time":"…","source":["10.0.0.1:6379"],"target":["10.0.1.1:6379"]}
//	{"event":"write","batch":1,"node":"10.0.1.1:6379","keys":[{"key":"user:1","sum":"9f86d081884c7d65"}]}
//	{"event":"written","batch":1}
//	{"event":"end","time":"…"}

package keycopy

import (
	"encoding/base64"
	"encoding/json"
	"io"
	"slices"
	"strconv"
	"unicode/utf8"

	"slotbench/internal/keys/backupfiles"
	"slotbench/internal/redis/rdb"
	"slotbench/targets/admin"
)

// LogSchema is the version of the format. Version 2 has added the backup and the filters of each
// run, and EventUnwritten. Version 3 has added LogLine.Older, and dropped what oldlogs.go converts.
const LogSchema = 3

// originsPrefix is the beginning of a line with EventOrigins.
const originsPrefix = `{"event":"origins"`

// LogEvent is the event that a line records.
type LogEvent string

// The events.
const (
	EventBegin   LogEvent = "begin"   // a copy starts or continues
	EventWrite   LogEvent = "write"   // a batch of keys is about to be written
	EventWritten LogEvent = "written" // the batch with this number has been written
	EventKept    LogEvent = "kept"    // keys that the target already had, and that the copy does not change
	EventRefused LogEvent = "refused" // keys that the target cannot store
	EventDeleted LogEvent = "deleted" // keys that the copy had written and that no longer exist at the source
	EventEnd     LogEvent = "end"     // the copy is complete

	// EventUnwritten records keys whose new value the target has refused. They keep
	// a value that a copy wrote earlier.
	EventUnwritten LogEvent = "unwritten"

	// EventOrigins records where the data of both sides come from. The last such
	// line counts.
	EventOrigins LogEvent = "origins"

	EventFollowed LogEvent = "followed" // everything is copied, and the copy continues with changes at the source
	EventSwitched LogEvent = "switched" // clients may now use the target, so the copy goes on only with AssumeUnswitched

	// EventReplaced records keys with the values that they had before a
	// copy replaced them. Only snapshots use it.
	EventReplaced LogEvent = "replaced"
)

// LogLine is a line of the log. The comment of each field names the events that
// use it.
type LogLine struct {
	Event  LogEvent `json:"event"`
	Schema int      `json:"schema,omitempty"` // Begin
	Time   string   `json:"time,omitempty"`   // Begin, End: RFC 3339
	Source []string `json:"source,omitempty"` // Begin: addresses of the nodes, or the name of the file
	Target []string `json:"target,omitempty"` // Begin
	Log    string   `json:"log,omitempty"`    // Begin of a snapshot: log name of the copy that is replacing the keys
	Batch  int64    `json:"batch,omitempty"`  // Write, Written
	Node   string   `json:"node,omitempty"`   // Write
	Why    string   `json:"why,omitempty"`    // Refused, Unwritten
	// Begin: Backup is nil for a running source, and Filters is "" if all keys are
	// copied. Older is set if the run only adds keys from a save that is older than an earlier source.
	Backup  *backupfiles.Provenance `json:"backup,omitempty"`
	Filters string                  `json:"filters,omitempty"`
	Older   bool                    `json:"older,omitempty"`
	// Followed, Switched: Changes is the number of keys that were written
	// or deleted after everything had been copied.
	Changes  int64    `json:"changes,omitempty"`
	OfSource *Lineage `json:"of_source,omitempty"` // Origins; for a file, only while slots are suspect
	OfTarget *Lineage `json:"of_target,omitempty"` // Origins
	Keys     []LogKey `json:"keys,omitempty"`
}

// LogKey is a key in the log. For Write, it has a checksum of the value.
type LogKey struct {
	Name []byte
	Sum  uint64 // checksum; 0: none
	// For Write: identifies the value on any server. Earlier releases wrote none.
	Value rdb.Fingerprint
	Dump  []byte // for Replaced: the result of DUMP
	// With Value or Dump: the Unix time in milliseconds at which the key expires;
	// 0 means never.
	ExpireMillis int64
}

// keyForm is the JSON form of a key. KeyBytes holds the key's name if the name
// is not valid UTF-8.
type keyForm struct {
	Key      string      `json:"key"`
	KeyBytes []byte      `json:"key_base64,omitempty"`
	Sum      string      `json:"sum,omitempty"`
	Value    string      `json:"value,omitempty"`
	Fading   *rdb.Fading `json:"fading,omitempty"`
	Dump     []byte      `json:"dump,omitempty"`
	Expires  int64       `json:"expires_ms,omitempty"`
}

// MarshalJSON returns the JSON form of a key.
func (k LogKey) MarshalJSON() ([]byte, error) { return k.append(nil), nil }

// append appends the JSON form of a key to dst. It must be fast, because most
// of a log consists of keys.
func (k LogKey) append(dst []byte) []byte {
	dst = appendName(append(dst, `{"key":`...), k.Name)
	if k.Sum != 0 {
		dst = append(strconv.AppendUint(append(dst, `,"sum":"`...), k.Sum, 16), '"')
	}
	if k.Value.Sum != 0 {
		dst = append(strconv.AppendUint(append(dst, `,"value":"`...), k.Value.Sum, 16), '"')
	}
	if k.Value.Fading != nil {
		dst = append(append(dst, `,"fading":`...), admin.Marshal(k.Value.Fading)...)
	}
	if len(k.Dump) == 0 && k.ExpireMillis != 0 {
		dst = strconv.AppendInt(append(dst, `,"expires_ms":`...), k.ExpireMillis, 10)
	}
	if len(k.Dump) > 0 {
		dst = base64.StdEncoding.AppendEncode(append(dst, `,"dump":"`...), k.Dump)
		dst = strconv.AppendInt(append(dst, `","expires_ms":`...), k.ExpireMillis, 10)
	}
	return append(dst, '}')
}

// appendName appends a key's name to dst as a JSON string. Invalid UTF-8 becomes
// U+FFFD there, so such a name follows once more, in Base64.
func appendName(dst, name []byte) []byte {
	if !slices.ContainsFunc(name, needsEncoder) {
		return append(append(append(dst, '"'), name...), '"')
	}
	dst = append(dst, admin.Marshal(string(name))...)
	if !utf8.Valid(name) {
		dst = append(dst, `,"key_base64":"`...)
		dst = append(base64.StdEncoding.AppendEncode(dst, name), '"')
	}
	return dst
}

// needsEncoder reports whether a byte may not simply be copied into a JSON string.
func needsEncoder(b byte) bool { return b < ' ' || b >= utf8.RuneSelf || b == '"' || b == '\\' }

// UnmarshalJSON parses the JSON form of a key.
func (k *LogKey) UnmarshalJSON(text []byte) error {
	var form keyForm
	if err := json.Unmarshal(text, &form); err != nil {
		return err
	}
	*k = LogKey{Name: []byte(form.Key), Dump: form.Dump, ExpireMillis: form.Expires}
	if form.KeyBytes != nil {
		k.Name = form.KeyBytes
	}
	k.Value.Fading = form.Fading
	var err error
	if form.Sum != "" {
		k.Sum, err = strconv.ParseUint(form.Sum, 16, 64)
	}
	if form.Value != "" && err == nil {
		k.Value.Sum, err = strconv.ParseUint(form.Value, 16, 64)
	}
	return err
}

// Append appends the line to dst, with a newline at its end.
func (l *LogLine) Append(dst []byte) []byte {
	head := *l
	head.Keys = nil
	dst = append(dst, admin.Marshal(&head)...)
	if len(l.Keys) > 0 {
		dst = append(dst[:len(dst)-1], `,"keys":[`...)
		for i := range l.Keys {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = l.Keys[i].append(dst)
		}
		dst = append(dst, "]}"...)
	}
	return append(dst, '\n')
}

// Begins implements admin.LogLine.
func (l LogLine) Begins() (bool, int) { return l.Event == EventBegin, l.Schema }

// ReadLog reads a log, calls each for every line, and returns the total length
// of the complete lines. A partial line may follow them if the copy was killed.
func ReadLog(in io.Reader, each func(*LogLine) error) (size int64, err error) {
	return admin.ReadLog(in, LogSchema, each)
}
