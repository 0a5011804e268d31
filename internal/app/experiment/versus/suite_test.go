package versus

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// FuzzSuite checks that no list of tests gives a result without a run, or names a folder outside its own.
func FuzzSuite(f *testing.F) {
	f.Add(`{"schema":1,"tests":[{"name":"SET","folder":"a"},{"folder":"b"}],"primary":"p99","gates":["p99 < +5%"]}`)
	f.Add(`{"schema":1,"tests":[{"folder":"../a"}]}`)
	f.Add(`{"schema":1}`)
	f.Fuzz(func(t *testing.T, text string) {
		dir := t.TempDir()
		test := filepath.Join(dir, "a")
		o := order{Schema: orderSchema, Sides: []orderSide{{Name: "A"}, {Name: "B"}}}
		if err := errors.Join(os.Mkdir(test, 0o755), o.write(test), os.WriteFile(filepath.Join(dir, suiteFile), []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
		if _, err := ReadSuite(dir); err == nil {
			t.Error("a suite without runs has a result")
		}
		s, err := suiteIn(dir)
		for _, test := range s.Tests {
			if err == nil && !filepath.IsLocal(test.Folder) {
				t.Errorf("the folder %q is accepted", test.Folder)
			}
		}
	})
}
