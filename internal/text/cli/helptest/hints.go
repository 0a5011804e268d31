package helptest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// flagWord matches a long flag, but not one within quotes, which is that of a system.
var flagWord = regexp.MustCompile(`'[^']*'| --([a-z][a-z-]*)`)

// CheckHints finds the command lines that the source below a folder suggests for a program,
// and fails if a command lacks one of their flags.
func CheckHints(t *testing.T, root *cobra.Command, folder string) {
	suggested := regexp.MustCompile(`\b` + root.Name() + ` ([a-z-]+)((?: --?[\w=-]+(?: [^\s,;.:()"` + "`" + `-]\S*)?| [A-Z%]\S*| \w+:\S+)+)`)
	err := filepath.WalkDir(folder, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		for _, hint := range suggested.FindAllStringSubmatch(string(source), -1) {
			cmd, _, _ := root.Find(hint[1:2])
			for _, flag := range flagWord.FindAllStringSubmatch(hint[2], -1) {
				if cmd != root && !cmd.DisableFlagParsing && flag[1] != "" && cmd.Flags().Lookup(flag[1]) == nil {
					t.Errorf("%s suggests %q, but the command has no --%s", path, hint[0], flag[1])
				}
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
