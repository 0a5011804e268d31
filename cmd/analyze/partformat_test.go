package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"slotbench/internal/testkit"
)

// The fixtures were made from testdata/shop.csv by the first release that could write parts,
// and by a build that wrote version 2. They must never change.
func TestEveryVersionStaysReadable(t *testing.T) {
	testkit.Long(t)
	for _, part := range []string{"testdata/version1.part", "testdata/version2.part"} {
		t.Run(part, func(t *testing.T) { expectTheShop(t, part) })
	}
}

// expectTheShop checks that a part gives the reports that testdata/shop.csv gives.
func expectTheShop(t *testing.T, part string) {
	code, stdout, stderr := analyze(t, "", "keys", part, "--format", "json", "--slots", "1024", "--top", "4")
	if code != exitOK {
		t.Fatalf("exit %d: %s", code, stderr)
	}
	want, err := os.ReadFile(filepath.Join("testdata", "golden", "shop.json"))
	if err != nil {
		t.Fatal(err)
	}
	equalJSON(t, decode(t, stdout), decode(t, string(want)), "")
	for _, command := range []string{"top --by bytes", "top --by ops", "templates", "plan", "fit"} {
		args := strings.Fields(command)
		code, stdout, stderr := analyze(t, "", append(args, part)...)
		want, _ := analyzeOK(t, "", append(args, "testdata/shop.csv")...)
		if code != exitOK || stdout != want {
			t.Errorf("%s: exit %d: %s%s\nwant\n%s", command, code, stderr, stdout, want)
		}
	}
}

// TestPartFormatIsDescribed checks that the format's documentation mentions every
// field of a part.
func TestPartFormatIsDescribed(t *testing.T) {
	text := readFile(t, "../../internal/keys/partfile/FIELDS.md")
	_, parts := makeParts(t, 1, 400)
	log := filepath.Join(t.TempDir(), "monitor.log")
	if err := os.WriteFile(log, []byte("1700000000.000001 [0 127.0.0.1:5] \"GET\" \"user:{1}\"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	parts = append(parts, makePart(t, log+".part", log), makePart(t, log+".bare.part", log, "--no-names"))
	for _, part := range parts {
		fieldsOf(decode(t, unpacked(t, part)), func(name string) {
			if !strings.Contains(text, "`"+name+"`") {
				t.Errorf("internal/keys/partfile/FIELDS.md does not mention the field %s", name)
			}
		})
	}
}

// fieldsOf calls visit with the name of each field, recursively. It does not
// descend into the "types" field, whose members are named after key types.
func fieldsOf(value any, visit func(name string)) {
	switch value := value.(type) {
	case map[string]any:
		for name, inner := range value {
			if visit(name); name != "types" {
				fieldsOf(inner, visit)
			}
		}
	case []any:
		for _, inner := range value {
			fieldsOf(inner, visit)
		}
	}
}
