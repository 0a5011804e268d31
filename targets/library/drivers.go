package library

import (
	"embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
)

//go:embed drivers
var sources embed.FS

// Template is the name of the driver that users adapt to their own client
// library.
const Template = "template"

// builtin is a driver that comes with this program. Its source consists of
// several files. The source is passed to an interpreter on the command line.
type builtin struct {
	name  string
	about string
	files []string
	*interpreter
}

// interpreter runs the source of drivers.
type interpreter struct {
	variable string   // the environment variable that can name another interpreter
	names    []string // file names to look for in PATH
	flag     string   // the option that takes the program's source, such as -c
	install  string   // how to install it
}

var (
	python = &interpreter{"PYTHON", []string{"python3", "python"}, "-c", "apt-get install python3, or brew install python"}
	node   = &interpreter{"NODE", []string{"node", "nodejs"}, "-e", "Node.js 26 from nodejs.org, or brew install node"}
)

var builtins = []builtin{
	{"redis-py", "Python, asyncio", []string{"redis-py.py", "python.py"}, python},
	{"node-redis", "the npm package redis", []string{"node-redis.js", "npm.js", "node.js"}, node},
	{"ioredis", "the npm package ioredis", []string{"ioredis.js", "npm.js", "node.js"}, node},
	{"valkey-glide", "the npm package @valkey/valkey-glide", []string{"valkey-glide.js", "npm.js", "node.js"}, node},
	{Template, "the npm package iovalkey: a start for a driver of your own", []string{"template.js", "node.js"}, node},
}

// Names returns the names of the drivers that come with this program, and a
// short description of each driver.
func Names() (names, about []string) {
	for _, b := range builtins {
		names, about = append(names, b.name), append(about, b.about)
	}
	return names, about
}

// Source returns the source of a driver, or false if no driver has this name.
func Source(name string) (string, bool) {
	i := slices.IndexFunc(builtins, func(b builtin) bool { return b.name == name })
	if i < 0 {
		return "", false
	}
	var text strings.Builder
	for _, file := range builtins[i].files {
		part, err := sources.ReadFile("drivers/" + file)
		if err != nil {
			panic("library: a driver was not embedded: " + err.Error())
		}
		text.Write(part)
	}
	return text.String(), true
}

// Command returns the command line that runs a driver that comes with this program.
func Command(name string) ([]string, error) {
	source, known := Source(name)
	if !known {
		return nil, fmt.Errorf("no driver %q", name)
	}
	i := slices.IndexFunc(builtins, func(b builtin) bool { return b.name == name })
	path, err := builtins[i].find()
	if err != nil {
		return nil, err
	}
	return []string{path, builtins[i].flag, source}, nil
}

// find returns the path of the interpreter.
func (p *interpreter) find() (string, error) {
	if own := os.Getenv(p.variable); own != "" {
		path, err := exec.LookPath(own)
		if err != nil {
			return "", fmt.Errorf("%s=%s: %w", p.variable, own, err)
		}
		return path, nil
	}
	for _, name := range p.names {
		if path, err := exec.LookPath(name); err == nil || errors.Is(err, exec.ErrDot) {
			return path, nil
		}
	}
	return "", fmt.Errorf("it needs %s, which is not in PATH: install it (%s), or set %s to its path", p.names[0], p.install, p.variable)
}
