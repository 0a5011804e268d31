package report

// maxNameRunes limits the length of a name in a table. A longer name keeps
// headRunes of its beginning, and the rest goes to its end, where the names of
// one application differ.
const (
	maxNameRunes = 48
	headRunes    = 14
)

// Shorten cuts the middle out of a name that is too long for a table.
func Shorten(name string) string { return ShortenTo(name, maxNameRunes) }

// ShortenTo is Shorten with another limit, which must exceed headRunes.
func ShortenTo(name string, limit int) string {
	runes := []rune(name)
	if len(runes) <= limit {
		return name
	}
	return string(runes[:headRunes]) + "…" + string(runes[len(runes)-(limit-headRunes-1):])
}

// ShortenAll shortens the names of one table, so that different names stay
// different. Where the difference lies in the middle, that is what stays.
func ShortenAll(names []string) []string {
	short := make([]string, len(names))
	alike := map[string][]int{}
	for i, name := range names {
		short[i] = Shorten(name)
		alike[short[i]] = append(alike[short[i]], i)
	}
	for _, group := range alike {
		for _, i := range group {
			own, from, to := []rune(names[i]), -1, 0
			for _, j := range group[:min(len(group), maxCompared)] {
				if names[j] != names[i] {
					at := commonRunes(own, []rune(names[j]))
					if to = max(to, at); from < 0 || at < from {
						from = at
					}
				}
			}
			if from >= 0 && len(own) > maxNameRunes {
				short[i] = keeping(own, from, to)
			}
		}
	}
	return short
}

// maxCompared is the number of names with which ShortenAll compares each name.
const maxCompared = 200

func commonRunes(a, b []rune) (n int) {
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}

// keeping shortens a name, but keeps the positions from and to, at which it
// begins to differ from others, with what lies between and around them.
func keeping(name []rune, from, to int) string {
	const ends, before, after = 8, 6, 22
	from = max(from-before, 0)
	to = min(max(to+before, from+before+after), len(name))
	text := string(name[from:to])
	if from > ends {
		text = string(name[:ends]) + "…" + text
	} else {
		text = string(name[:from]) + text
	}
	if to < len(name)-ends {
		return text + "…" + string(name[len(name)-ends:])
	}
	return text + string(name[to:])
}
