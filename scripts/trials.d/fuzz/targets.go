package fuzz

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"
)

// target is a fuzz test.
type target struct {
	importPath string
	name       string
}

func (t target) String() string { return t.importPath + " " + t.name }

// testFilesFormat makes "go list" print a line for each test file: the import
// path of its package, a space, and its path.
const testFilesFormat = `{{range .TestGoFiles}}{{$.ImportPath}} {{$.Dir}}/{{.}}
{{end}}{{range .XTestGoFiles}}{{$.ImportPath}} {{$.Dir}}/{{.}}
{{end}}`

var declaration = regexp.MustCompile(`(?m)^func (Fuzz\w*)\(\w+ \*testing\.F\)`)

// findTargets returns the targets of the packages whose names match, always in the
// same order. It reads the source, since "go test -list" would compile all tests.
func findTargets(ctx context.Context, packages []string, names *regexp.Regexp) ([]target, error) {
	list := exec.CommandContext(ctx, "go", append([]string{"list", "-f", testFilesFormat}, packages...)...)
	list.Stderr = os.Stderr
	files, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	var targets []target
	for line := range strings.Lines(string(files)) {
		importPath, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		source, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		for _, match := range declaration.FindAllStringSubmatch(string(source), -1) {
			if name := match[1]; names.MatchString(name) {
				targets = append(targets, target{importPath, name})
			}
		}
	}
	if len(targets) == 0 {
		return nil, fmt.Errorf("no fuzz target in %s matches %q", strings.Join(packages, " "), names)
	}
	return targets, nil
}

const secondsPerDay = 24 * 60 * 60

// turnOf returns the targets of a day (in UTC), and at least one. They follow those
// of the day before, and the first target follows the last.
func turnOf(date time.Time, all []target, perDay int) []target {
	perDay = min(max(perDay, 1), len(all))
	day := int(date.Unix() / secondsPerDay)
	first := day * perDay % len(all)
	return slices.Concat(all[first:], all[:first])[:perDay]
}
