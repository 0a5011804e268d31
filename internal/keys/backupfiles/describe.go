package backupfiles

import (
	"cmp"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"slotbench/internal/base/lists"
	"slotbench/internal/base/notice"
	"slotbench/internal/keys/dfs"
	"slotbench/internal/redis/endpoint"
	"slotbench/internal/text/human"
)

// Describe says in a sentence what is read, and in another what is left out. It returns nothing
// if the arguments say it all.
func (v *Inventory) Describe() (lines []string) {
	if v.Layout == nil && (len(v.Saves) < 2 || v.o.Complete) && !slices.ContainsFunc(v.files, func(f *file) bool { return !f.named || f.fate != read }) {
		return nil
	}
	root := commonFolder(lists.Map(v.files, func(f *file) string { return v.Name(f.path) }))
	short := func(path string) string {
		if _, isURL := endpoint.FormOf(path); isURL {
			return endpoint.Redacted(path)
		}
		return withoutManifest(strings.TrimPrefix(v.Name(path), root))
	}
	names := func(wanted func(*file) bool) (names []string) {
		for _, f := range v.files {
			if wanted(f) {
				names = append(names, short(f.path))
			}
		}
		return names
	}
	var taken, left []string
	if len(v.Saves) > 0 {
		taken = append(taken, v.describeSaves(short))
	}
	if others := names(func(f *file) bool { return f.fate == read && !f.isSave() }); len(others) > 0 {
		taken = append(taken, firstOf(others, 2*briefBytes))
		if v.Layout != nil && len(v.Saves) == 0 {
			taken[0] += asNodes
		}
	}
	for _, reason := range []struct {
		fate
		text string
	}{{superseded, " (older, or a replica)"}, {ofOtherBackup, " (another backup)"}, {ofReplica, " (replica)"}, {notLoaded, " (not what the server loads)"}, {unfinished, " (unfinished)"}, {skipped, ""}} {
		if own := names(func(f *file) bool { return f.fate == reason.fate }); len(own) > 0 {
			left = append(left, firstOf(own, briefBytes)+reason.text)
		}
	}
	lines = append(lines, "Read "+strings.Join(taken, "; and ")+".")
	if len(left) > 0 {
		lines = append(lines, "Left out: "+strings.Join(left, "; ")+".")
	}
	return lines
}

// Description returns the lines of Describe as a note, if there are any.
func (v *Inventory) Description() notice.List {
	if lines := v.Describe(); lines != nil {
		return notice.List{Described.New(strings.Join(lines, " "))}
	}
	return nil
}

const asNodes = ", as the nodes of a cluster"

func (v *Inventory) describeSaves(short func(string) string) string {
	text := short(v.Saves[0].path)
	if len(v.Saves) > 1 {
		titles := lists.Map(v.Saves, (*Save).title)
		text = human.Enumerate(lists.Map(slices.Compact(slices.Sorted(slices.Values(titles))), func(title string) string {
			return human.Counted(len(slices.DeleteFunc(slices.Clone(titles), func(t string) bool { return t != title })), title)
		}), "and")
		if folder := commonFolder(lists.Map(v.Saves, func(s *Save) string { return short(s.path) })); folder != "" {
			text += " in " + folder[:len(folder)-1]
		}
	}
	times := slices.DeleteFunc(lists.Map(v.Saves, func(s *Save) int64 { return cmp.Or(s.TakenUnix(), s.writtenUnix()) }), func(t int64) bool { return t <= 0 })
	if len(times) > 0 {
		verb := ", saved "
		if !slices.ContainsFunc(v.Saves, func(s *Save) bool { return s.TakenUnix() > 0 }) {
			verb = ", copied or saved "
		}
		text += verb + strings.Join(slices.Compact([]string{minute(slices.Min(times)), minute(slices.Max(times))}), " to ") + " UTC"
	}
	switch {
	case v.Layout != nil && v.Layout.From != "":
		text += ", with the nodes of " + short(v.Layout.From)
	case v.Layout != nil:
		text += asNodes
	case len(v.Saves) > 1:
		text += ", as one keyspace, since their slots show no cluster: " + someOf(shortNames(v.Saves))
	}
	return text
}

func (s *Save) title() string {
	switch {
	case s.isLog():
		return "append-only file"
	case dfs.IsSummary(s.path):
		return "Dragonfly snapshot"
	}
	return "RDB file"
}

// withoutManifest names an append-only folder instead of its usual manifest.
func withoutManifest(name string) string { return strings.TrimSuffix(name, "/appendonly.aof.manifest") }

func minute(unix int64) string { return time.Unix(unix, 0).UTC().Format("2006-01-02 15:04") }

// dated returns the name of a save with its time.
func (s *Save) dated() string {
	if s.savedUnix() == 0 {
		return s.name
	}
	return s.name + " (" + minute(s.savedUnix()) + " UTC)"
}

// The room for a list of names in a description, and in a warning.
const (
	briefBytes = 36
	fullBytes  = 240
)

func someOf(names []string) string { return firstOf(names, fullBytes) }

// firstOf lists at least one name, and counts those that do not fit.
func firstOf(names []string, room int) string {
	for i, name := range names {
		if room -= len(name) + len(", "); room < 0 && i > 0 {
			names = append(names[:i:i], human.Count(len(names)-i)+" more")
			break
		}
	}
	return human.Enumerate(names, "and")
}

func namesOf(saves []*Save) []string { return lists.Map(saves, (*Save).label) }

// folderEnd matches up to the end of the last folder or archive in a name. A colon between digits is
// that of a time or an address.
var folderEnd = regexp.MustCompile(`^.*(/|\D:)`)

// commonFolder returns the folder or archive that has all names, with its separator, or "".
func commonFolder(names []string) string {
	common, _ := lists.CommonEnds(names)
	return folderEnd.FindString(common)
}

// shortNames names saves by their folders if these tell them apart, or else by their files.
func shortNames(saves []*Save) []string {
	root := commonFolder(namesOf(saves))
	names := lists.Map(saves, func(s *Save) string { return strings.TrimPrefix(s.name, root) })
	for {
		folders := lists.Map(names, filepath.Dir)
		if slices.Contains(folders, ".") || len(slices.Compact(slices.Sorted(slices.Values(folders)))) < len(names) {
			return names
		}
		names = folders
	}
}
