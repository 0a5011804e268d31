package recording

import (
	"path/filepath"
	"strings"
	"testing"
)

func FuzzParse(f *testing.F) {
	for text, valid := range map[string]bool{
		`{"version":1,"nodes":[{"log":"a"}],"later":1}`:          true,
		`{"version":2,"nodes":[{"log":"a"}]}`:                    false,
		`{"version":1,"nodes":[{"log":"a"}],"scripts":["../b"]}`: false,
		`{"version":1}`: false,
	} {
		if _, err := parse([]byte(text)); (err == nil) != valid {
			f.Errorf("%s: %v", text, err)
		}
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		m, err := parse([]byte(text))
		for _, name := range m.files() {
			if err == nil && !strings.HasPrefix(filepath.Join("/shop", name)+"/", "/shop/") {
				t.Errorf("%q is accepted", name)
			}
		}
	})
}
