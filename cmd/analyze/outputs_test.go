package main

import (
	"archive/tar"
	"bytes"
	"errors"
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestOutputsReplaceNoInput(t *testing.T) {
	const keys = "key,bytes\nuser:1,100\nuser:2,100\n"
	const log = `1700000000.000100 [0 a:1] "set" "k" "v"` + "\n"
	var archive bytes.Buffer
	packer := tar.NewWriter(&archive)
	if err := errors.Join(packer.AddFS(fstest.MapFS{"keys.csv": {Data: []byte(keys)}}), packer.Close()); err != nil {
		t.Fatal(err)
	}
	files := fstest.MapFS{
		"keys.csv":                 {Data: []byte(keys)},
		"password":                 {Data: []byte("secret")},
		"folder/keys.csv":          {Data: []byte(keys)},
		"packed/keys.tar":          {Data: archive.Bytes()},
		"report/analyze-keys.csv":  {Data: []byte(keys)},
		"recording/recording.json": {Data: []byte(`{"version":1,"nodes":[{"log":"node.log"}]}`)},
		"recording/node.log":       {Data: []byte(log)},
	}
	t.Chdir(t.TempDir())
	if err := errors.Join(os.CopyFS(".", files), os.Symlink("keys.csv", "link"), os.Link("keys.csv", "hard")); err != nil {
		t.Fatal(err)
	}
	for _, line := range []string{
		"fit keys.csv -o keys.csv",
		"fit keys.csv -o folder/../keys.csv",
		"fit keys.csv -o link",
		"fit link -o keys.csv",
		"fit keys.csv -o hard",
		"fit folder -o folder/keys.csv",
		"fit packed -o packed/keys.tar",
		"fit recording -o recording/node.log",
		"fit recording -o recording/recording.json",
		"fit redis://127.0.0.1:1 --password-file password -o password",
		"size keys.csv --node-memory 1GB --save-plan keys.csv",
		"keys report/analyze-keys.csv --out report",
	} {
		if code, _, stderr := analyze(t, "", strings.Fields(line)...); code != exitUsage || !strings.Contains(stderr, "would replace the input") {
			t.Errorf("%s: exit %d: %s", line, code, stderr)
		}
	}

	stdin, err := os.Open("keys.csv")
	if err != nil {
		t.Fatal(err)
	}
	defer stdin.Close()
	var out bytes.Buffer
	if code := execute([]string{"fit", "-", "-o", "keys.csv"}, stdin, &out, &out); code != exitUsage {
		t.Errorf("standard input: exit %d: %s", code, &out)
	}

	for range 2 { // an earlier output next to the inputs is not one of them
		analyzeOK(t, "", "fit", "folder", "-o", "folder/fitted.yaml")
	}
	for name, file := range files {
		if now, err := os.ReadFile(name); !bytes.Equal(now, file.Data) {
			t.Errorf("%s has changed: %v", name, err)
		}
	}
}

// A file that is written in place would change under its reader, and be a fragment after a failure.
func TestFitReplacesItsOutputAtomically(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := errors.Join(os.WriteFile("mine.yaml", []byte("old"), 0o600), os.Link("mine.yaml", "reader")); err != nil {
		t.Fatal(err)
	}
	analyzeOK(t, "key,bytes\nuser:1,100\n", "fit", "-", "-o", "mine.yaml")
	old, errOld := os.ReadFile("reader")
	now, errNow := os.ReadFile("mine.yaml")
	if string(old) != "old" || !bytes.Contains(now, []byte("name: fitted")) {
		t.Errorf("the old file holds %q, and the new one %q; %v", old, now, errors.Join(errOld, errNow))
	}
}
