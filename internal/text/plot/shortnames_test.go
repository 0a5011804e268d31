package plot

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"slotbench/internal/text/human"
)

func TestLongNamesGetDifferentLabels(t *testing.T) {
	for _, form := range []string{
		"prod-sessions-000%d-001.prod-sessions.abc123.use1.cache.example.com:6379",
		"backups/of/the/production/cluster/node%d/var/lib/redis/data/dump.rdb",
		"averyveryverylongnamewithoutanyseparator%dandthenitgoesonforquiteawhile",
	} {
		c, bars := Slots{Measure: "keys", Loads: []float64{1, 1, 1}, Owners: []int{0, 1, 2}}, Bars{}
		for i := range 3 {
			c.Nodes = append(c.Nodes, SlotOwner{Name: fmt.Sprintf(form, i), Load: 1})
			bars.Bars = append(bars.Bars, Bar{Name: fmt.Sprintf(form, i), Value: 1})
		}
		check := func(what, pattern, text string) {
			labels := map[string]bool{}
			for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
				labels[m[1]] = true
			}
			if len(labels) != 3 {
				t.Errorf("%s of %s: labels %v, want 3", what, form, labels)
			}
		}
		for _, width := range []int{40, 80} {
			check("nodes", `(?m)^ +(\S+).*█`, strings.Join(c.Text(human.Style{Width: width}), "\n"))
			check("bars", `(?m)^ +(\S+).*█`, strings.Join(bars.Text(human.Style{Width: width}), "\n"))
		}
		check("picture", `</title><text[^>]*>([^<]*)`, c.SVG("c", Narrow))
	}
}
