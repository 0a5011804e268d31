package command

import "fmt"

// infoPersistence writes the section persistence of INFO. Redis saves in a
// child process. This server does not, so the fields about the child are 0.
func infoPersistence(p *infoPage) {
	s := p.persistenceState()
	p.lines(
		"loading", digit(s.Loading != nil),
		"async_loading", 0,
		"current_cow_peak", 0,
		"current_cow_size", 0,
		"current_cow_size_age", 0,
		"current_fork_perc", fmt.Sprintf("%.2f", 100*share(s.SavedKeys, max(1, s.AllKeys))),
		"current_save_keys_processed", s.SavedKeys,
		"current_save_keys_total", s.AllKeys,
		"rdb_changes_since_last_save", s.Changes,
		"rdb_bgsave_in_progress", digit(s.Saving),
		"rdb_last_save_time", s.LastSaveSeconds,
		"rdb_last_bgsave_status", okUnless(s.LastFailed),
	)
	if s.LastFailed {
		p.line("rdb_last_bgsave_error", s.LastError)
	}
	p.lines(
		"rdb_last_bgsave_time_sec", s.LastSeconds,
		"rdb_current_bgsave_time_sec", s.CurrentSeconds,
		"rdb_saves", s.Saves,
		"rdb_last_cow_size", 0,
		"rdb_last_load_keys_expired", s.DueKeys,
		"rdb_last_load_keys_loaded", s.LoadedKeys,
	)
	infoAppendOnly(p)
	if s.Loading != nil {
		infoLoading(p, s.Loading)
	}
}

// infoLoading writes the lines that INFO has while the server is loading its
// data.
func infoLoading(p *infoPage, l *LoadingState) {
	left := int64(1)
	if l.LoadedBytes > 0 {
		left = l.Seconds * max(0, l.TotalBytes-l.LoadedBytes) / l.LoadedBytes
	}
	p.lines(
		"loading_start_time", l.BeganSeconds,
		"loading_total_bytes", l.TotalBytes,
		"loading_rdb_used_mem", l.UsedMemory,
		"loading_loaded_bytes", l.LoadedBytes,
		"loading_loaded_perc", fmt.Sprintf("%.2f", 100*share(l.LoadedBytes, l.TotalBytes)),
		"loading_eta_seconds", left,
	)
}
