package main

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/testkit"
)

// makeParts writes several files with keys of the same shop, and makes a part
// of each file. Some hash tags and templates occur in all of them.
func makeParts(t *testing.T, files, keys int, flags ...string) (inputs, parts []string) {
	t.Helper()
	random := rand.New(rand.NewPCG(50, 1))
	folder := t.TempDir()
	for i := range files {
		var text strings.Builder
		text.WriteString("key,bytes,ops,type,num_elements,ttl\n")
		for range keys {
			name := fmt.Sprintf("visit:%016x", random.Uint64())
			switch random.IntN(4) {
			case 0:
				name = fmt.Sprintf("customer:%d:profile", random.IntN(1e9))
			case 1:
				name = fmt.Sprintf("basket:{shopper%d}:%d", random.IntN(1+random.IntN(500)), random.IntN(1e9))
			}
			fmt.Fprintf(&text, "%s,%d,%d,%s,%d,%d\n", name, random.IntN(1<<random.IntN(20)), random.IntN(1<<random.IntN(12)),
				[]string{"string", "hash"}[random.IntN(2)], 1+random.IntN(90), random.IntN(90_000)-1)
		}
		input := filepath.Join(folder, fmt.Sprintf("node%02d.csv", i))
		if err := os.WriteFile(input, []byte(text.String()), 0o600); err != nil {
			t.Fatal(err)
		}
		inputs = append(inputs, input)
		parts = append(parts, makePart(t, strings.TrimSuffix(input, ".csv")+".part", append(flags, input)...))
	}
	return inputs, parts
}

// makePart writes a part and returns its name.
func makePart(t *testing.T, name string, args ...string) string {
	t.Helper()
	code, stdout, stderr := analyze(t, "", append([]string{"keys", "--partial"}, args...)...)
	if code != exitOK {
		t.Fatalf("%v: exit %d: %s", args, code, stderr)
	}
	if err := os.WriteFile(name, []byte(stdout), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// TestPartsGiveTheSameOutputAsFiles makes a part of each of ten files. In every
// format, every command must print the same for the parts as for the files,
// byte for byte.
func TestPartsGiveTheSameOutputAsFiles(t *testing.T) {
	testkit.Long(t)
	inputs, parts := makeParts(t, 10, 125)
	rack := makePart(t, filepath.Join(t.TempDir(), "rack.part"), parts[:4]...)
	for i, command := range []string{
		"keys --format json", "keys --format json --by bytes --slots 1024,32768 --nodes 5", "keys --format json --by ops --top 100", "keys --format csv",
		"templates --format json", "templates --by bytes", "top --format json", "top --by ttl", "top --by ops --format csv", "plan --format json --nodes 4", "fit",
	} {
		t.Run(command, func(t *testing.T) {
			args := strings.Fields(command)
			code, want, wantStderr := analyze(t, "", append(args, inputs...)...)
			if code != exitOK || want == "" {
				t.Fatalf("exit %d: %s", code, wantStderr)
			}
			sources := map[string][]string{"parts": parts}
			if i == 0 {
				sources["a part of parts"] = append([]string{rack}, parts[4:]...)
				sources["parts and files"] = append(parts[:6:6], inputs[6:]...)
			}
			for what, from := range sources {
				code, got, stderr := analyze(t, "", append(args, from...)...)
				if code != exitOK || got != want || stderr != wantStderr {
					at := 0
					for at < min(len(got), len(want)) && got[at] == want[at] {
						at++
					}
					t.Errorf("%s: exit %d: %.500s\n… %.300s\nwant\n… %.300s", what, code, stderr, got[max(0, at-100):], want[max(0, at-100):])
				}
			}
		})
	}
}

// unpacked returns the uncompressed text of a part.
func unpacked(t *testing.T, name string) string {
	t.Helper()
	packed, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	text, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestPartsWithoutNames makes parts with --no-names. They must omit all key
// text but keep everything else.
func TestPartsWithoutNames(t *testing.T) {
	testkit.Long(t)
	inputs, parts := makeParts(t, 2, 3000, "--no-names")
	for _, part := range parts {
		for _, word := range []string{"customer", "basket", "shopper", "visit", "profile"} {
			if strings.Contains(unpacked(t, part), word) {
				t.Errorf("part %s leaks %q despite --no-names", part, word)
			}
		}
	}
	code, text, stderr := analyze(t, "", append([]string{"keys", "--by", "bytes", "--details"}, parts...)...)
	if code != exitOK || !strings.Contains(text, "- note: ") || !strings.Contains(text, "(no name, slot ") {
		t.Errorf("exit %d: %s%s", code, stderr, text)
	}
	named, _ := analyzeOK(t, "", append([]string{"keys", "--by", "bytes", "--details"}, inputs...)...)
	if a, b := section(t, named, "Nodes"), section(t, text, "Nodes"); a != b {
		t.Errorf("the nodes differ:\n%s\n%s", a, b)
	}
	for _, command := range []string{"templates", "top", "fit"} {
		if code, _, stderr := analyze(t, "", command, parts[0]); code != exitFailed || !strings.Contains(stderr, "create it again without") {
			t.Errorf("%s: exit %d: %s", command, code, stderr)
		}
	}
}

// section returns a section of a report, from its title to the next empty line.
func section(t *testing.T, text, title string) string {
	t.Helper()
	_, after, found := strings.Cut(text, "\n"+title+"\n")
	if !found {
		t.Fatalf("section %q is missing from:\n%s", title, text)
	}
	own, _, _ := strings.Cut(after, "\n\n")
	return own
}

// TestUnusablePartsAreSkipped checks that unusable parts are left out, with an
// error that names each part and the remedy.
func TestUnusablePartsAreSkipped(t *testing.T) {
	testkit.Long(t)
	inputs, parts := makeParts(t, 3, 40)
	folder := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(folder, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	packed, err := os.ReadFile(parts[1])
	if err != nil {
		t.Fatal(err)
	}
	text := unpacked(t, parts[1])
	hashes := makePart(t, filepath.Join(folder, "hashes.part"), inputs[1], "--type", "hash")
	for _, test := range []struct {
		name  string
		args  []string
		wants string
	}{
		{"cut off", []string{write("cut.part", string(packed[:len(packed)/2]))}, "cut off: copy the summary file again"},
		{"newer version", []string{write("newer.part", strings.Replace(text, `"slotbench_part":3`, `"slotbench_part":4`, 1))}, "a summary file of version 4"},
		{"changed", []string{write("changed.part", strings.Replace(text, `"lines":41`, `"lines":42`, 1))}, "changed after it was made"},
		{"given twice", []string{parts[0]}, "given twice"},
		{"a copy", []string{write("copy.part", string(packed)), parts[1]}, "copy.part holds the same keys"},
		{"merged before", []string{makePart(t, filepath.Join(folder, "all.part"), parts...)}, "node00.part holds the same keys"},
		{"different filters", []string{hashes}, "made with --type hash, and "},
		{"a file with different filters", []string{inputs[2], "--db", "1"}, "without filters, and holds no keys to pick from"},
		{"not a summary file", []string{write("page.part", "<!doctype html><html>")}, "an XML or HTML page"},
	} {
		t.Run(test.name, func(t *testing.T) {
			code, stdout, stderr := analyze(t, "", append([]string{"keys", parts[0]}, test.args...)...)
			if code != exitFailed || !strings.Contains(stderr, test.wants) {
				t.Errorf("exit %d, want %q: %s", code, test.wants, stderr)
			}
			if test.name != "a file with different filters" && !strings.Contains(stdout, "- error: ") {
				t.Errorf("the report is not marked PARTIAL:\n%s", stdout)
			}
		})
	}
	for command, wants := range map[string]string{
		"dump": "sums and no keys", "anonymize": "sums and no keys", "schemes": "sums and no keys", "keys --templates": "run analyze templates on the summary file",
		"top --top 300": "",
	} {
		code, _, stderr := analyze(t, "", append(strings.Fields(command), parts[0])...)
		if (code == exitOK) != (wants == "") || !strings.Contains(stderr, wants) {
			t.Errorf("%s: exit %d: %s", command, code, stderr)
		}
	}
}
