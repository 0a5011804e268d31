package timeline

import (
	"strings"
	"testing"
)

func TestCommandsAreHidden(t *testing.T) {
	for text, problem := range map[string]string{
		`at=1s command node=0 run='CONFIG SET masterauth s3cret' undo=none`: "",
		`'command' undo="AUTH 's3cret'" node=0 run=PING`:                    "",
		`command node=0 run=CONFIG SET masterauth s3cret`:                   "in quotes",
		`command node=0 run='AUTH s3cret`:                                   "in quotes",
		`command node=0 run="AUTH 's3cret"`:                                 "in quotes",
		`command node=0 rnu='AUTH s3cret'`:                                  "want node=, run=",
		`command node=0 run='AUTH s3cret' run='AUTH s3cret'`:                "twice",
		`at=x command node=0 run='AUTH s3cret'`:                             "want a time",
		`command run='AUTH s3cret'`:                                         "wants node",
	} {
		e, err := Parse(text)
		if (err == nil) != (problem == "") || (err != nil && (!strings.Contains(err.Error(), problem) || strings.Contains(err.Error(), "s3cret"))) {
			t.Errorf("%s: error %v, want %q", text, err, problem)
		}
		if strings.Contains(e.Text, "s3cret") || Hide(e.Text) != e.Text {
			t.Errorf("%s is shown as %s, and then as %s", text, e.Text, Hide(e.Text))
		}
		if _, err := Parse(e.Text); err == nil {
			t.Errorf("%s would be sent without its arguments", e.Text)
		}
	}
}

func TestHiddenCommandsStayApart(t *testing.T) {
	shown := Hide("command node=0 run='CONFIG SET hz 20' undo='CONFIG SET hz 10'")
	for text, same := range map[string]bool{
		`command node=0  run="CONFIG  SET hz 20" undo="CONFIG SET hz 10"`: true,
		`command node=0 run='CONFIG SET hz 30' undo='CONFIG SET hz 10'`:   false,
		`command node=0 run='CONFIG SET hz 20' undo='CONFIG SET hz 11'`:   false,
	} {
		if (Hide(text) == shown) != same {
			t.Errorf("%s is shown as %s, beside %s", text, Hide(text), shown)
		}
	}
}
