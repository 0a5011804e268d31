package keycopy

import (
	"slices"

	"slotbench/internal/base/notice"
	"slotbench/internal/text/human"
)

// The notices about problems that do not end a copy.
var (
	wouldFail        = notice.Define("copy_would_fail", notice.Warning)
	othersKeysKept   = notice.Define("copy_others_keys_kept", notice.Warning)
	lackedKeysKept   = notice.Define("copy_lacked_keys_kept", notice.Warning)
	olderSave        = notice.Define("copy_older_save", notice.Warning)
	sourceIsReplica  = notice.Define("copy_source_is_replica", notice.Warning)
	sourceFull       = notice.Define("copy_source_may_evict", notice.Warning)
	sourceTouched    = notice.Define("copy_touches_source", notice.Warning)
	sourceRestarted  = notice.Define("copy_source_restarted", notice.Warning)
	clocksUnknown    = notice.Define("copy_clocks_unknown", notice.Warning)
	clocksDiffer     = notice.Define("copy_clocks_differ", notice.Warning)
	runKeysLeftOut   = notice.Define("copy_run_keys_left_out", notice.Warning)
	fileOfOneThread  = notice.Define("copy_file_of_one_thread", notice.Warning)
	targetBehind     = notice.Define("copy_target_behind", notice.Warning)
	renewedMissing   = notice.Define("copy_renewed_keys_missing", notice.Error)
	renewedRewritten = notice.Define("copy_renewed_keys_rewritten", notice.Warning)
	sizeUnknown      = notice.Define("copy_size_unknown", notice.Warning)
	replicaFailed    = notice.Define("copy_replica_failed", notice.Warning)
	undoUnchecked    = notice.Define("copy_undo_unchecked", notice.Warning)
)

// The notices that follow from the fields of a Summary.
var (
	keysRefused      = notice.Define("copy_keys_refused", notice.Error)
	slotsUnread      = notice.Define("copy_slots_unread", notice.Error)
	slotsFromReplica = notice.Define("copy_slots_from_replica", notice.Warning)
	otherDatabases   = notice.Define("copy_other_databases", notice.Warning)
	keyDiffers       = notice.Define("copy_key_differs", notice.Error)
	groupLagUnknown  = notice.Define("copy_group_lag_unknown", notice.Note)
)

// warn adds a notice to the summary and reports it at once, unless it was given before.
func (c *copying) warn(n notice.Notice) {
	c.mu.Lock()
	known := slices.Contains(c.warnings.Texts(), n.Text)
	if !known {
		c.warnings.Add(n)
	}
	c.mu.Unlock()
	if !known {
		c.tell(n.Text)
	}
}

// shortfalls returns a notice for each way in which the target differs from the source.
func (s *Summary) shortfalls() (all notice.List) {
	for _, r := range s.Refused {
		outdated := ""
		if r.Outdated > 0 {
			outdated = ". The target keeps the OUTDATED value of an earlier copy for " + human.Counted(r.Outdated, "key")
		}
		all.Add(keysRefused.Newf("%s of type %s NOT copied, such as %q: the target answers: %s%s",
			human.Counted(r.Keys, "key"), r.Kind, r.Example, r.Reason, outdated).About(r.Kind))
	}
	for _, u := range s.Unread {
		if u.FromReplica {
			all.Addf(slotsFromReplica, "COPIED FROM THE REPLICA, which may lack the last writes: %s. Then start the same command again", u.Unserved)
		} else {
			all.Addf(slotsUnread, "NOT COPIED: %s. Then start the same command again", u.Unserved)
		}
	}
	if s.OtherDBs > 0 {
		all.Addf(otherDatabases, "only database 0 is copied")
	}
	if s.Verified == nil {
		return all
	}
	for _, name := range s.Verified.Examples {
		all.Add(keyDiffers.Newf("DIFFERENT %q", name).About(name))
	}
	if n := s.Verified.ButRead; n > 0 {
		all.Addf(groupLagUnknown, "counted as same: %s for which the target does not know how many entries each group has read (entries-read, lag)",
			human.Counted(n, "stream"))
	}
	return all
}
