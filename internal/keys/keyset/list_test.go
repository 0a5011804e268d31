package keyset

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"slotbench/internal/keys/partfile"
	"slotbench/internal/redis/resp"
)

// scanOf returns 50 names of a form, whose verbs get two numbers that differ from name to name.
func scanOf(form string) (names []string) {
	for i := range 50 {
		names = append(names, fmt.Sprintf(form, 1000+i, i*7919%9973))
	}
	return names
}

// expectNames reads names as a pipe and as a file. The pipe must yield exactly these keys. The
// file must too, or be refused for the doubt about which the pipe has warned.
func expectNames(t *testing.T, names []string, doubted bool) {
	t.Helper()
	text := strings.Join(names, "\n") + "\n"
	want := readString(t, text, Options{Format: Raw})
	isRight := func(s *Summary) bool {
		return s.Keys == uint64(len(names)) && !s.HasBytes && !s.HasOps && s.Bins.Keys == want.Bins.Keys && s.Bytes == want.Bytes
	}
	piped := readString(t, text, Options{})
	if !isRight(piped) || piped.Coverage().Serious().Has(TakenForKeys) != doubted {
		t.Errorf("%.60q in a pipe: %d keys as %v, %v; want %d, with a doubt: %t",
			text, piped.Keys, piped.Inputs[0].Format, piped.Notices(), len(names), doubted)
	}
	saved, err := Read(t.Context(), []string{writeFile(t, "keys.txt", text)}, Options{})
	refused := err != nil && strings.Contains(err.Error(), "--input lines")
	if (doubted && !refused) || (!doubted && (err != nil || !isRight(saved))) {
		t.Errorf("%.60q in a file: %d keys, %v; want a refusal: %t", text, saved.Keys, err, doubted)
	}
	if named := readString(t, text, Options{Format: Lines}); !isRight(named) || named.Notices().Has(TakenForKeys) {
		t.Errorf("%.60q with --input lines: %d keys, %v", text, named.Keys, named.Notices())
	}
}

func TestNamesOfOneForm(t *testing.T) {
	for form, doubted := range map[string]bool{
		"%d%d":                           false,
		"order %d%d":                     false,
		"https://a.example/%d?q=1,a%d":   false,
		"page:/a/%d/%d;gzip":             false,
		"user%d=%d":                      false,
		"- item%d:%d":                    false,
		"# note %d:%d":                   false,
		"2026-12-01 visits:%d:%d":        false,
		"\"user:%d\":%d":                 false,
		"stats|keys|count%d:%d":          false,
		"\xac\xed\x00\x05t\x00\x09%d%d":  false,
		"caf\xe9:%d:\xff\xfe%d":          false,
		"tile:%d,%d":                     true,
		"tile:%d;%d":                     true,
		"tile:%d\t%d":                    true,
		"tile:%d %d":                     true,
		"'user:%d:%d'":                   true,
		"('user:%d', %d)":                true,
		"b'user:%d:%d'":                  true,
		"%d,%d":                          true,
		`{"user":%d,"page":%d}`:          true,
		`{"key":"%d","page":%d}`:         true,
		`{"name":"%d%d","type":"admin"}`: true,
		`["user",%d,%d]`:                 true,
		"GET user:%d:%d":                 true,
		"ERR code %d:%d":                 true,
		"<html>%d:%d":                    true,
		"user:%d:%d ":                    true,
	} {
		expectNames(t, scanOf(form), doubted)
	}
}

// TestQuotedNames reads the output of redis-cli --no-raw --scan, in which no name is ambiguous.
func TestQuotedNames(t *testing.T) {
	for _, form := range []string{"tile:%d,%d", `"user:%d:%d"`, `{"key":"%d:%d"}`, "\xff\xfe%d\n\x00%d", `17%d.%d [0 a:1] "get" "a"`} {
		var quoted []byte
		for _, name := range scanOf(form) {
			quoted = append(resp.AppendQuoted(quoted, []byte(name)), '\n')
		}
		s := readString(t, string(quoted), Options{})
		if s.Keys != 50 || s.Bins.Keys[crcOf(scanOf(form)[0])] == 0 || len(s.Notices()) > 0 {
			t.Errorf("%q: %d keys as %v, %v", form, s.Keys, s.Inputs[0].Format, s.Notices())
		}
	}
}

// TestOneOddName puts a name that looks like a signature or a header among ordinary ones.
func TestOneOddName(t *testing.T) {
	for name, doubted := range map[string]bool{
		"key":                         false,
		"17":                          false,
		"OK":                          false,
		"REDIS0011":                   false,
		"REDIS_LOCK":                  false,
		"#TS:job":                     false,
		"42:key_count":                false,
		"*3":                          false,
		"```a:b":                      false,
		"stats|keys|count":            false,
		"sep=;":                       false,
		"slot,keys":                   true,
		"key type":                    false,
		"key,bytes":                   true,
		`{"key":"a","bytes":5}`:       true,
		`["a"]:1`:                     true,
		`1) "a"`:                      true,
		`17000.1 [0 a:1] "get" "a"`:   true,
		"0,user:1,6,10,4,get,0":       true,
		"Could not connect to server": true,
	} {
		others := scanOf("user:%d:%d")
		expectNames(t, append([]string{name}, others...), doubted)
		expectNames(t, append(append(others[:5:5], name), others[5:]...), false)
	}
}

func TestTableFilesNeedNoHeader(t *testing.T) {
	sized := []wantedKey{{"user:1", 100, 0}, {"user:2", 90000, 0}}
	for text, want := range map[string][]wantedKey{
		"user:1,100\nuser:2,90000\n,\n,\n":              sized,
		"\nuser:1;100\nuser:2;90000\n":                  sized,
		"user:1\t100\nuser:2\t90000\n":                  sized,
		"user:1|100\nuser:2|90000\n":                    sized,
		"user:1   100\nuser:2 90000\n":                  sized,
		"user:1,100,\nuser:2,90000,\n":                  sized,
		"item,size_bytes\nuser:1,100\nuser:2,90000\n":   sized,
		"user:1,100\nuser:2,\nuser:3,90000\n":           {{"user:1", 100, 0}, {"user:2", 0, 0}, {"user:3", 90000, 0}},
		"user:1 100\nuser:2\nuser:3 (nil)\nuser:4 50\n": {{"user:1", 100, 0}, {"user:2", 0, 0}, {"user:3", 0, 0}, {"user:4", 50, 0}},
		"key\nuser 1\nuser 2\n":                         {{"user 1", 6, 0}, {"user 2", 6, 0}},
	} {
		t.Run(text, func(t *testing.T) {
			for name, data := range map[string]string{"sizes.csv": text, "SIZES.TSV.gz": gzipped(t, text)} {
				s, err := Read(t.Context(), []string{writeFile(t, name, data)}, Options{})
				if err != nil {
					t.Fatal(err)
				}
				expect(t, s, want)
			}
			expect(t, readString(t, text, Options{Format: CSV}), want)
		})
	}
}

func TestTableFilesWithOtherColumns(t *testing.T) {
	for _, text := range []string{
		"100,user:1\n90000,user:2\n", "user:1,hash\nuser:2,set\n", "user:1,hash,100\nuser:2,set,200\n",
		"place,amount\nuser:1,100\n", "type,bytes,ops\nhash,5,6\n", "report,\n,\nuser:1,100\n", "bytes\n72\n80\n",
		"a,about 72\nb,80\nc,90\n",
	} {
		_, err := Read(t.Context(), []string{writeFile(t, "sizes.csv", text)}, Options{})
		if err == nil || !strings.Contains(err.Error(), "header") {
			t.Errorf("%q: got %v, want a request for a header", text, err)
		}
	}
}

func TestFormatsWithoutASignature(t *testing.T) {
	for format, text := range map[Format]string{
		NUL: "a\nb\x00c\x00", Inline: "SET a 100\r\n# remark\r\n\r\nset b \"x y\"\r\nPING\r\n", JSONList: "[\"a\"]\n[\"b\"]\n",
	} {
		path := writeFile(t, "keys.txt", text)
		if _, err := Read(t.Context(), []string{path}, Options{}); err == nil || !strings.Contains(err.Error(), "--input "+format.String()) {
			t.Errorf("%v: got %v, want an error that names the flag", format, err)
		}
		if s := readString(t, text, Options{Format: format}); s.Keys != 2 || s.BadLines != 0 {
			t.Errorf("%v: got %d keys and the bad lines %v, want 2 keys", format, s.Keys, s.Bad)
		}
	}
}

func TestUnreadableText(t *testing.T) {
	const table = "key,type,bytes\nuser:1,set,100\nuser:2,set,200\n"
	wide := func(zeros string) string { return strings.Join(strings.Split(table, ""), zeros) + zeros }
	for text, want := range map[string]string{
		strings.ReplaceAll(table, "\n", "\r"):          "carriage returns",
		inUTF16(strings.ReplaceAll(table, "\n", "\r")): "carriage returns",
		wide("\x00"): "UTF-16",
		"\xff\xfe\x00\x00" + wide("\x00\x00\x00"): "UTF-32",
	} {
		for _, format := range []Format{Auto, CSV, Counted} {
			_, err := Read(t.Context(), []string{writeFile(t, "sizes.csv", text)}, Options{Format: format})
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%.30q as %v: got %v, want %q", text, format, err, want)
			}
		}
	}
}

func TestSummaryFileKeepsTheDoubt(t *testing.T) {
	s := readString(t, "tile:1,20\ntile:2,30\n", Options{})
	for _, names := range []bool{true, false} {
		part, err := s.NewPart(names)
		if err != nil {
			t.Fatal(err)
		}
		var file strings.Builder
		if err := partfile.Write(&file, part); err != nil {
			t.Fatal(err)
		}
		notices := readString(t, file.String(), Options{}).Coverage().Of(TakenForKeys)
		if len(notices) != 1 || strings.Contains(notices[0].Text, "tile") != names {
			t.Errorf("with names: %t: got %v", names, notices)
		}
	}
}

// FuzzRecognise checks that a doubt is all that differs between a pipe and a file.
func FuzzRecognise(f *testing.F) {
	for _, seed := range []string{
		"a,1\nb,2\n", "Keys\n\nkey;size\na;1,5 KB\n", "sep=;\na;1\n", "key  bytes\na  1\n", "[\"a\"]\n[\"b\"]\n", "a\rb\r", "a\x00b\x00",
		"\"A\\Model\"\n", "x\n{\"key\":\"a\"}\n", "<html>\na\nb\n", " \n\r\n",
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, head []byte) {
		piped, pipeErr := recognise(Auto, head, asPipe)
		saved, fileErr := recognise(Auto, head, asFile)
		if (fileErr != nil) != (pipeErr != nil || piped.doubt != "") || (fileErr == nil && saved.format != piped.format) {
			t.Errorf("a pipe is %+v, %v, and a file %+v, %v", piped, pipeErr, saved, fileErr)
		}
		for _, format := range []Format{Auto, CSV, TSV} {
			if found, _ := recognise(format, head, asTableFile); found.skipBytes > len(head) {
				t.Errorf("%v skips %d of %d bytes", format, found.skipBytes, len(head))
			}
		}
	})
}

func TestNamesOfTableFiles(t *testing.T) {
	for _, name := range []string{"sizes.csv.1", "sizes.csv-20270108", "sizes.CSV.2027-01-08"} {
		if s, err := Read(t.Context(), []string{writeFile(t, name, "user:1,100\nuser:2,900\n")}, Options{}); err != nil || s.Bytes != 1000 {
			t.Errorf("%s: %d bytes, %v", name, s.Bytes, err)
		}
	}
	_, err := Read(t.Context(), []string{writeFile(t, "sizes.csv", "user:1: 100\nuser:2: 900\n")}, Options{})
	if err == nil || !strings.Contains(err.Error(), "punctuation") {
		t.Errorf("a colon after each key: %v", err)
	}
}

// TestSerialisedNamesAmongOthers has the names of two applications, one of which writes them as JSON.
func TestSerialisedNamesAmongOthers(t *testing.T) {
	for _, form := range []string{`"user:%d:%d"`, `{"key":"%d","size":%d}`} {
		names := slices.Insert(scanOf(form), 20, "plain:1", "plain:2")
		text := strings.Join(names, "\n") + "\n"
		if s := readString(t, text, Options{}); s.Bins.Keys != readString(t, text, Options{Format: Raw}).Bins.Keys {
			t.Errorf("%s: %d keys as %v, but not these names", form, s.Keys, s.Inputs[0].Format)
		}
	}
}

func TestRecordsOfJSON(t *testing.T) {
	for _, form := range []string{`{"name":"%d%d","type":"hash"}`, `{"key":"%d","bytes":%d}`, `{"key":"%d","slot":%d}`} {
		if s := readString(t, strings.Join(scanOf(form), "\n"), Options{}); s.Keys != 50 || s.Inputs[0].Format != JSON {
			t.Errorf("%s: %d keys as %v", form, s.Keys, s.Inputs[0].Format)
		}
	}
	named := writeFile(t, "keys.jsonl", strings.Join(scanOf(`{"key":"%d","page":%d}`), "\n"))
	if s, err := Read(t.Context(), []string{named}, Options{}); err != nil || s.Inputs[0].Format != JSON {
		t.Errorf("%s is not read as JSON: %v", named, err)
	}
}

func TestQuotesThatAListLoses(t *testing.T) {
	for text, want := range map[string][]wantedKey{
		"\"a\"\n\"b\"\n\"c\"\nme@host:~$\n":           {{"a", 1, 0}, {"b", 1, 0}, {"c", 1, 0}, {"me@host:~$", 10, 0}},
		"\"a\"\n\"b\"\nWarning: AUTH failed\n\"c\"\n": {{"a", 1, 0}, {"b", 1, 0}, {"Warning: AUTH failed", 20, 0}, {"c", 1, 0}},
		"a\nb\n\"c\\n\"\n\"\"\n\"d\"\n":               {{"a", 1, 0}, {"b", 1, 0}, {"c\n", 2, 0}, {"", 0, 0}, {`"d"`, 3, 0}},
	} {
		expect(t, readString(t, text, Options{}), want)
	}
}
