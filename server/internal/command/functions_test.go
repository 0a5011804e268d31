package command_test

import "testing"

// TestNoFunctionsAsRedis compares the FUNCTION replies with those of a Redis
// server that has no functions.
func TestNoFunctionsAsRedis(t *testing.T) {
	t.Parallel()
	oracle(t, false, `
		FUNCTION FLUSH
		FUNCTION flush async
		FUNCTION FLUSH SYNC
		FUNCTION FLUSH now
		FUNCTION FLUSH SYNC SYNC
		FUNCTION DELETE nope
		FUNCTION DELETE
		FUNCTION LIST
		FUNCTION LIST WITHCODE
		FUNCTION LIST libraryname lib* withcode
		FUNCTION LIST LIBRARYNAME
		FUNCTION LIST LIBRARYNAME a LIBRARYNAME b
		FUNCTION LIST WITHCODE WITHCODE
		FUNCTION LIST a
		FUNCTION STATS
		FUNCTION STATS x
		FUNCTION DUMP
		FUNCTION RESTORE "\n\x00]\x9b\\@\x0f\x7f\xa2\xda"
		FUNCTION RESTORE "\n\x00]\x9b\\@\x0f\x7f\xa2\xda" append
		FUNCTION RESTORE "\n\x00]\x9b\\@\x0f\x7f\xa2\xda" REPLACE
		FUNCTION RESTORE "\n\x00]\x9b\\@\x0f\x7f\xa2\xda" now
		FUNCTION RESTORE "\n\x00]\x9b\\@\x0f\x7f\xa2\xda" FLUSH x
		FUNCTION RESTORE damaged
		FUNCTION RESTORE
		FUNCTION nope
		FUNCTION
	`)
}
