package peer

import (
	"errors"
	"os"
	"path/filepath"
	"strings"

	"slotbench/internal/testkit"
)

// FailSave makes a save of a server on this machine fail, as on a full disk. The server
// then answers writes with MISCONF.
func (c *Conn) FailSave() {
	c.t.Helper()
	setting := func(name string) string { return c.Value("CONFIG", "GET", name).Elems[1].Text }
	file := filepath.Join(setting("dir"), setting("dbfilename"))
	if err := errors.Join(os.RemoveAll(file), os.MkdirAll(filepath.Join(file, "in-the-way"), 0o700)); err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { _ = os.RemoveAll(file) }) // a server that cannot save refuses to shut down
	c.Text("CONFIG", "SET", "save", "3600 1")
	testkit.Eventually(c.t, func() error {
		if strings.Contains(c.Text("INFO", "persistence"), "rdb_last_bgsave_status:err") {
			return nil
		}
		c.Do("BGSAVE") // refused while an earlier one runs
		return errors.New("the save has not failed")
	})
}
