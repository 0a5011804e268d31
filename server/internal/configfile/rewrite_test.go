package configfile

import (
	"slices"
	"testing"
)

func TestRewrite(t *testing.T) {
	const text = "# first\nport 1 \n\nsave 1 1\n# between\nSave 2 2\nslaveof a 1\nbroken \"\ninclude x"
	got := Rewrite(text, []Edit{
		{Names: []string{"port"}, Values: []string{"7000"}},
		{Names: []string{"save"}, Values: []string{"3 3", "4 4"}},
		{Names: []string{"replicaof", "slaveof"}},
		{Names: []string{"hz"}, Values: []string{"20"}},
		{Names: []string{"timeout"}, Values: []string{"5"}, Last: true},
	})
	const want = "# first\nport 7000\n\n# between\nSave 3 3\nSave 4 4\nbroken \"\ninclude x\n\n" + mark + "\nhz 20\ntimeout 5\n"
	if got != want {
		t.Errorf("the file became\n%s\nwant\n%s", got, want)
	}
	if again := Rewrite(got, []Edit{{Names: []string{"maxclients"}, Values: []string{"9"}}}); again != want+"maxclients 9\n" {
		t.Errorf("wrong text after the second rewrite:\n%s", again)
	}
}

// FuzzRewrite changes one parameter in an arbitrary text. The new text must set
// the new value, and leave all other parameters unchanged.
func FuzzRewrite(f *testing.F) {
	f.Add("port 1\n# c\nhz 10\ninclude x\nHZ 11", "a b\n")
	f.Add("\"hz\" '\n\x00\nhz", "")
	f.Fuzz(func(t *testing.T, text, value string) {
		others := func(text string) (list []string) {
			directives, _ := Parse("", text)
			for _, d := range directives {
				if d.Name != "hz" {
					list = append(list, d.Name+" "+d.Value())
				}
			}
			return list
		}
		got := Rewrite(text, []Edit{{Names: []string{"hz"}, Values: []string{Quote(value)}}})
		if !slices.Equal(others(text), others(got)) {
			t.Errorf("%q became %q: other directives changed", text, got)
		}
		directives, _ := Parse("", got)
		directives = slices.DeleteFunc(directives, func(d Directive) bool { return d.Name != "hz" })
		if len(directives) != 1 || !slices.Equal(directives[0].Words, []string{value}) {
			t.Errorf("%q became %q, which has hz as %v, want %q", text, got, directives, value)
		}
	})
}
