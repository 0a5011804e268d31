package keycopy

import "testing"

func TestPermissions(t *testing.T) {
	var (
		nothing = permissions{}
		adds    = permissions{add: true}
		updates = permissions{add: true, update: true}
		spares  = permissions{add: true, update: true, spare: true}
		mirrors = permissions{add: true, update: true, delete: true}
		all     = permissions{add: true, update: true, delete: true, deleteLacked: true}
	)
	for _, c := range []struct {
		name  string
		facts runFacts
		want  permissions
	}{
		{"the same source", runFacts{}, mirrors},
		{"with skip", runFacts{onConflict: Skip}, mirrors},
		{"with --log", runFacts{namesLog: true}, all},
		{"with --assume deleted", runFacts{assumeDeleted: true}, all},
		{"a dated path", runFacts{moved: true}, mirrors},
		{"a restore", runFacts{moved: true, onConflict: Skip}, updates},
		{"a restore with --assume deleted", runFacts{moved: true, onConflict: Skip, assumeDeleted: true}, updates},
		{"a restore with --log", runFacts{moved: true, onConflict: Skip, namesLog: true}, all},
		{"a guess", runFacts{match: guessed, moved: true}, spares},
		{"a guess with replace", runFacts{match: guessed, moved: true, onConflict: Replace}, spares},
		{"a guess with --assume deleted", runFacts{match: guessed, moved: true, assumeDeleted: true}, all},
		{"after a guess", runFacts{afterGuess: true}, spares},
		{"after a guess with --log", runFacts{afterGuess: true, namesLog: true}, all},
		{"after a guess with --assume deleted", runFacts{afterGuess: true, assumeDeleted: true}, all},
		{"a lookalike", runFacts{lookalike: true, onConflict: Skip}, spares},
		{"a lookalike with --assume deleted", runFacts{lookalike: true, onConflict: Skip, assumeDeleted: true}, spares},
		{"a declared source", runFacts{match: declared, namesLog: true}, all},
		{"an older save", runFacts{match: declared, namesLog: true, older: true}, nothing},
		{"an older save with skip", runFacts{match: declared, namesLog: true, older: true, onConflict: Skip}, adds},
		{"a rollback", runFacts{match: declared, namesLog: true, older: true, onConflict: Replace}, all},
	} {
		if got := permissionsOf(c.facts); got != c.want {
			t.Errorf("%s: got %+v, want %+v", c.name, got, c.want)
		}
	}
}
