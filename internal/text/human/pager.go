package human

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"

	"golang.org/x/term"
)

// Page writes text to w. If the text has more lines than the terminal, Page shows
// it with the program in PAGER, or with less if PAGER is not set.
func Page(w io.Writer, text string) {
	file, ok := w.(*os.File)
	if ok {
		_, height, err := term.GetSize(int(file.Fd()))
		if err == nil && strings.Count(text, "\n") >= height && pager(file, text) == nil {
			return
		}
	}
	fmt.Fprint(w, text)
}

func pager(terminal *os.File, text string) error {
	command := exec.Command("sh", "-c", cmp.Or(os.Getenv("PAGER"), "less"))
	command.Env = append(os.Environ(), "LESS="+cmp.Or(os.Getenv("LESS"), "FRX"))
	command.Stdin, command.Stdout, command.Stderr = strings.NewReader(text), terminal, io.Discard
	err := command.Run()
	if exit, ok := err.(*exec.ExitError); ok && exit.ExitCode() < 126 { // the pager ran
		return nil
	}
	return err
}
