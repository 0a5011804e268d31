// ForeignName uses a file's first bytes to recognise files that slotbench
// cannot read, such as error pages, placeholders for large files, and the
// output of other programs. An error message can then name the kind of file and
// the remedy.

package unpack

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"regexp"
)

// headBytes is the number of bytes at the start of a file that are examined.
const headBytes = 4 << 10

// kind is a kind of file. A %s in its name stands for the first capture group
// of the regular expression.
type kind struct {
	expression *regexp.Regexp
	name       string
	advice     string
}

// begins returns a kind of file whose beginning matches the regular expression.
func begins(expression, name, advice string) kind {
	return kind{regexp.MustCompile(`(?s)^(?:` + expression + `)`), name, advice}
}

var kinds = []kind{
	begins(`(?i)<(?:\?xml|!doctype|html|head|body|error)\b(?:.*?<(?:code|title|message)>\s*([^<]{1,80}))?`,
		"an XML or HTML page%s, which servers send in place of a file", "get the file again"),
	begins(`version https://git-lfs\.github\.com/spec/`, "a Git LFS pointer, which stands in for the file", "git lfs pull fetches the file"),
	begins(`(?:\.\./)*(?:\.git)?/annex/objects/`, "a git-annex pointer, which stands in for the file", "git annex get fetches the file"),
	begins(`((?:Could not connect|Error: |AUTH failed|curl: |wget: |ssh: |(?:/bin/)?[a-z]*sh: )[^\r\n]{0,80})`,
		"a program's error%s", "run it again, and keep its errors apart from its output (2> errors.txt)"),
	begins(`(?:\(error\) |-)?((?:ERR|NOAUTH|NOPERM|WRONGPASS|WRONGTYPE|LOADING|MASTERDOWN|CLUSTERDOWN|MOVED|ASK|DENIED|MISCONF|READONLY|OOM|BUSY|NOPROTO) [^\r\n]{1,80})`,
		"a server's error%s", "ask it again"),
	begins(`\((?:empty (?:array|list or set|list|set|hash)|nil)\)`, "redis-cli's output for an empty result", "there are no keys in it"),
	begins(`(?:# [A-Z][a-z]+\r?\n[a-z_0-9]+:|redis_version:)`, "the output of INFO", "it names no keys"),
	begins(`(?:vars currentEpoch |[0-9a-f]{40} \S*:\d+\S* \S*(?:master|slave|primary|replica|noaddr))`, "a cluster's topology", "it names no keys; --topology takes it"),
	begins(`\S+:\d+ \([0-9a-f]{8}\.\.\.\) -> \d+ keys`, "the output of redis-cli --cluster", "it names no keys; --topology takes the output of --cluster check"),
	begins(`>>> Calling `, "the output of redis-cli --cluster call", "name one node of the cluster by its URL to read all nodes"),
	begins(`\(integer\) -?\d+\s*$`, "a number that redis-cli printed", "it names no keys"),
	begins(`(?:#[^\n]*\n)*# (?:HELP [a-zA-Z_:][\w:]*[ \r\n]|TYPE [a-zA-Z_:][\w:]* (?:counter|gauge|histogram|summary|untyped|unknown|info))|`+
		`(?:[a-zA-Z_:][\w:]* \S+(?: \d+)?\r?\n)*[a-zA-Z_:][\w:]*\{\w+="[^\n]*",?\} (?:[-+]?[\d.]|NaN|[-+]Inf)`,
		"metrics for Prometheus", "they name no keys; read an RDB file, or the server itself by its URL"),
	begins(`peak\.allocated\r?\n\d`, "the output of MEMORY STATS", "it names no keys"),
	begins(`\{"log":"`, "a container's log as Docker stores it", "docker logs, or jq -j .log, prints its lines"),
	begins(`[\[({]b?'[^'\n]*'(?:: \S|, b?'|[\])}]\s*$)`, "a list as Python prints it", "write it with json.dumps, or write one key per line"),
	begins(`[^\n]*\x1b\[[0-9;]*m`, "text with the colours of a terminal", `remove them with sed 's/\x1b\[[0-9;]*m//g'`),
	begins(`Key\t+[^\t\n]+\nBytes\t+\d`, "the output of redis-memory-for-key", "put the keys into a table with the columns key and bytes"),
	begins(`Value at:0x`, "the output of DEBUG OBJECT", "it names no keys"),
	begins(`min: \d+, max: \d+, avg: |====== [A-Z]`, "a measurement of a server", "it names no keys"),
	begins(`db=\d+ [^\n]* -> `, "the output of redis-rdb-tools --command diff", "analyze the RDB file itself"),
	begins(`ITEM \S+ \[\d+ b; \d+ s\]|key=\S+ exp=-?\d+ `, "a list that memcached printed", "write one key per line"),
	begins(`id=\d+ addr=`, "the output of CLIENT LIST", "it names no keys"),
	begins(`\d+:[MSCX] \d\d? [A-Z][a-z][a-z] \d{4} `, "a server's log", "it names no keys"),
	begins(`# (?:Redis|Valkey) configuration file`, "a server's configuration", "it names no keys"),
	begins(`------- data ------`, "the output of redis-cli --stat", "it names no keys"),
	begins(`\s*# Scanning the entire keyspace to find the biggest keys and distribution`, "the output of redis-cli --keystats",
		"it names only the largest keys, with rounded sizes; read an RDB file, or the server itself by its URL"),
	begins(`\{\s*"schema":\s*\d+,\s*"slots":\s*\d+,\s*"nodes":`, "a plan file of analyze plan", "run it with loadgen's --plan"),
	begins(`(?:--[^\n]*\n|/\*[^\n]*\n|\s)*(?i:create table|insert into|drop table|begin transaction)\b`, "an SQL dump", "export the table as CSV"),
	begins(`(?:\+-[-+]+\+\r?\n\||[^\n]*\|[^\n]*\n[ |:]*-[-: ]*[+|][-+|: ]*\r?\n)`, "a table drawn with lines", "export it as CSV"),
}

// magics holds the kinds of files that begin with fixed bytes.
var magics = []struct{ magic, name string }{
	{"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", "an office document: save the sheet as CSV (UTF-8)"},
	{"SQLite format 3\x00", "an SQLite database: export the table as CSV"},
	{"PAR1\x15", "a table in Parquet: export it as CSV"},
	{"Obj\x01", "a table in Avro: export it as CSV"},
	{"\x89HDF\r\n", "a table in HDF5: export it as CSV"},
	{"%PDF-", "a document: save its text as a plain file"},
	{"{\\rtf", "a document: save its text as a plain file"},
	{"PGDMP", "a dump of PostgreSQL: export the table as CSV"},
	{"\x7fELF", "a program: name a file of keys"},
	{"\x89PNG", "a picture: name a file of keys"},
	{"\x80\x04\x95", "a Python pickle: write one key per line"},
}

// ForeignName returns the kind of a file that begins with head, and the remedy,
// as in "a Git LFS pointer …: git lfs pull fetches the file". It returns "" if it
// does not recognise the file.
func ForeignName(head []byte) string {
	head = head[:min(len(head), headBytes)]
	for _, m := range magics {
		if bytes.HasPrefix(head, []byte(m.magic)) {
			return m.name
		}
	}
	if IsOracleGeneral(head) {
		return "an oracleGeneral trace, which has numbers in place of keys: loadgen replay reads it"
	}
	if what := UnreadableText(head); what != "" {
		return what
	}
	text := bytes.TrimLeft(head, " \t\r\n")
	for _, k := range kinds {
		m := k.expression.FindSubmatch(text)
		if m == nil {
			continue
		}
		name := k.name
		if len(m) > 1 {
			detail := ""
			if said := bytes.TrimSpace(m[1]); len(said) > 0 {
				detail = fmt.Sprintf(" (%q)", said)
			}
			name = fmt.Sprintf(name, detail)
		}
		return name + ": " + k.advice
	}
	return ""
}

// The fields of a record in libCacheSim's oracleGeneral format: 32-bit
// timestamp, 64-bit object id, 32-bit size and signed 64-bit next access,
// little-endian.
const (
	oracleBytes   = 24
	oracleSizeAt  = 12
	oracleNextAt  = 16
	maxOracleSize = 1 << 30
	maxOracleNext = 1 << 40
)

// IsOracleGeneral reports whether a file looks like a trace in libCacheSim's
// oracleGeneral format. The format has no magic number, so the records must be
// plausible: timestamps ascend, sizes are realistic, and each record refers to
// a later one or to none.
func IsOracleGeneral(head []byte) bool {
	if len(head) < oracleBytes {
		return false
	}
	last := uint32(0)
	for number := int64(0); len(head) >= oracleBytes; number++ {
		at, size := binary.LittleEndian.Uint32(head), binary.LittleEndian.Uint32(head[oracleSizeAt:])
		next := int64(binary.LittleEndian.Uint64(head[oracleNextAt:]))
		if at < last || size > maxOracleSize || next != -1 && (next <= number || next > maxOracleNext) {
			return false
		}
		last, head = at, head[oracleBytes:]
	}
	return true
}
