package discreet

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestCommandKeepsOnlyItsName(t *testing.T) {
	anyDigest := regexp.MustCompile(`[0-9a-f]{4}$`)
	for command, want := range map[string]string{
		"PING":                         "PING",
		"config|resetstat":             "config resetstat",
		"CONFIG|SET|masterauth|s3cret": "CONFIG SET …#",
		"xgroup|create|s3cret|g|$":     "xgroup create …#",
		"AUTH|s3cret":                  "AUTH …#",
		"CONFIG|SET masterauth s3cret": "CONFIG …#",
		"AUTH s3cret":                  "…#",
	} {
		words := strings.Split(command, "|")
		shown := Command(words)
		if got := anyDigest.ReplaceAllString(strings.Join(shown, " "), ""); got != want {
			t.Errorf("%s is shown as %q, want %q", command, shown, want)
		}
		if !slices.Equal(Command(shown), shown) || strings.Join(words, "|") != command {
			t.Errorf("%s: %q changes again, or the command itself has changed", command, shown)
		}
	}
	if slices.Equal(Command([]string{"SET", "a b", "c"}), Command([]string{"SET", "a", "b c"})) {
		t.Error("two commands have one digest")
	}
}

func TestErrorReplyRepeatsNothing(t *testing.T) {
	for reply, want := range map[string]string{
		"ERR unknown command 'GETSET', with args beginning with: 's3cret'": "ERR unknown command",
		"ERR s3cret script: on @user_script:1.":                            "ERR",
		"WRONGTYPE Operation against a key":                                "WRONGTYPE",
		"SECRET is taken":                                                  OtherKind,
		"":                                                                 OtherKind,
	} {
		if got := ErrorReply(reply); got != want {
			t.Errorf("%q is shown as %q, want %q", reply, got, want)
		}
	}
}

func TestKeyIsWholeOnlyOnRequest(t *testing.T) {
	for _, c := range []struct {
		key   string
		whole bool
		want  string
	}{
		{"cart:{foo}", false, `"cart:*" in slot 12182`},
		{"foo", false, `"*" in slot 12182`},
		{"cart:{foo}", true, `"cart:{foo}"`},
	} {
		if got := Key(c.key, c.whole); got != c.want {
			t.Errorf("%+v is shown as %s", c, got)
		}
	}
}
