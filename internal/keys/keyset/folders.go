package keyset

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"

	"slotbench/internal/keys/dfs"
	"slotbench/internal/redis/aof"
)

// folderInputs match the files that a folder stands for, compressed or not. The first
// expression that matches any file decides, so that lists next to RDB files are not
// read as well.
var folderInputs = []*regexp.Regexp{
	regexp.MustCompile(dfs.FileName.String() + `|(?i)\.rdb(\.(gz|zst|xz|bz2|lz4))?$`),
	regexp.MustCompile(`(?i)\.aof\.manifest$`),
	regexp.MustCompile(`(?i)\.part$`),
	regexp.MustCompile(`(?i)\.(csv|tsv|jsonl)(\.(gz|zst|xz|bz2|lz4))?$`),
}

// notAnInput matches hidden files, a dump that a server is still writing, and the
// first file of an append-only folder.
var notAnInput = regexp.MustCompile(`^\.|^temp-[\d.]+rdb$|\.\d+\.base\.rdb$`)

// expandInputs returns the inputs with the files of each folder, and with one file for each
// snapshot of Dragonfly.
func expandInputs(inputs []string) (files []string, err error) {
	for _, name := range inputs {
		own, err := FilesOf(name)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		files = append(files, own...)
	}
	return dfs.Group(files)
}

// FilesOf returns the inputs in a folder and its subfolders. For a folder without
// any, an append-only folder and every other input, it returns the name itself.
func FilesOf(name string) ([]string, error) {
	manifests, _ := filepath.Glob(filepath.Join(name, "*"+aof.ManifestSuffix)) // a bad pattern matches nothing
	if info, err := os.Stat(name); err != nil || !info.IsDir() || name == "-" || len(manifests) > 0 {
		return []string{name}, nil
	}
	found := make([][]string, len(folderInputs))
	err := fs.WalkDir(os.DirFS(name), ".", func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil && entry != nil && entry.Name() == "lost+found":
			return nil
		case err != nil || path == ".":
			return err
		case entry.IsDir() && notAnInput.MatchString(entry.Name()):
			return fs.SkipDir
		}
		for i, form := range folderInputs {
			if !entry.IsDir() && form.MatchString(entry.Name()) && !notAnInput.MatchString(entry.Name()) {
				found[i] = append(found[i], filepath.Join(name, path))
			}
		}
		return nil
	})
	for _, files := range found {
		if len(files) > 0 {
			return files, err
		}
	}
	return []string{name}, err
}
