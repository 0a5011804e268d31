package backupfiles

import (
	"strings"
	"testing"
)

// TestPathsOfTwoNights compares the paths of two saves, the second of which was written later, or at the same time.
func TestPathsOfTwoNights(t *testing.T) {
	const savedUnix = 1798700000 // 2026-12-31
	relation := func(pair string, apartSeconds int64) Relation {
		first, second, _ := strings.Cut(pair, " ")
		of := func(path string, at int64) *Provenance {
			path = "b/" + path + "/dump.rdb"
			return &Provenance{Content: path, Saves: []SaveFacts{{Path: path, Argument: path, SavedUnix: at}}}
		}
		return of(second, savedUnix+apartSeconds).RelationTo(of(first, savedUnix))
	}
	for _, pair := range []string{
		"31-12-2026 01-01-2027", "30.12.2026 31.12.2026", "12-31-26 01-01-27", "12-30-2026 12-31-2026", "01-02-2026 02-02-2026",
		"261231 270101", "311226 010127", "31122026 01012027", "31Dec2026 01Jan2027", "2026-Dec-31 2027-Jan-01", "December-31-2026 January-01-2027",
		"2026-12 2027-01", "2026-W53 2027-W01", "2026/12/31 2027/01/01", "2026-11/of-30.11.2026 2026-12/of-01.12.2026",
		"30-12-2026_03-10 31-12-2026_03-05", "12-30-26-03-00-09 12-31-26-03-00-01", "261230_0310 261231_0305", "31Dec2026T03:00 31Dec2026T04:00",
		"2026/12/30/03/10 2026/12/31/03/05", "2026-12-30_03.10.00 2026-12-31_03.05.00", "2026-12-31T03 2026-12-31T04",
		"10.0.0.1/30.12.26 10.0.0.1/31.12.26", "shard1-30-12-2026 shard1-31-12-2026", "1798700003 1798700009",
		"2019-03-01 2019-03-08", "01.03.2019 08.04.2019", // far from the times of the saves
	} {
		for _, apartSeconds := range []int64{0, 1, daySeconds} {
			if got := relation(pair, apartSeconds); got != (Relation{Proof: SamePath}) {
				t.Errorf("%s, %d s apart: %+v, want a later save at the same path", pair, apartSeconds, got)
			}
		}
		first, second, _ := strings.Cut(pair, " ")
		if got := relation(second+" "+first, 0); !got.Older {
			t.Errorf("%s, backwards: %+v, want an older save", pair, got)
		}
	}
	for _, pair := range []string{
		"acct-1700000001 acct-1700000002", "acct-1701231201 acct-1701231202", "acct-100101 acct-100102", "acct-210101 acct-230415", "tenant-210101 tenant-210102",
		"acct-210101/2026-12-30 acct-230415/2026-12-31", "7001 7002", "26379 26380", "redis-2001-01 redis-2002-01",
		"10.10.11.21 10.10.11.22", "10.10.21.5 10.10.22.5", "ip-10-10-11-21 ip-10-10-11-22", "10-0-11-11-2001 10-0-11-12-2001",
		"31-12-2026_10.10.11.5 31-12-2026_10.10.12.5", "31-12-2026-01 31-12-2026-02", "31-12-2026/01 31-12-2026/02", "2026-12/1 2026-12/2",
		"shard-01/12-31-26 shard-02/12-31-26", "shard-01-12-30-2026 shard-02-12-30-2026", "shard-01-Dec-31-2026 shard-02-Dec-31-2026",
		"31-12-2026 30-12-2026", // the times of the saves contradict it
	} {
		if got := relation(pair, 1); got.Proof != NoProof {
			t.Errorf("%s: %+v, want no proof", pair, got)
		}
	}
}

func TestExportedShardsAreNoTimes(t *testing.T) {
	of := func(name string, savedUnix int64) *Provenance {
		return &Provenance{Content: name, Saves: []SaveFacts{{Path: "prod-" + name, Argument: "prod-" + name, SavedUnix: savedUnix}}}
	}
	for pair, want := range map[string]Proof{
		"2026-03-02-0001.rdb 2026-03-02-0002.rdb":             NoProof,
		"2026-03-02-0012.rdb.gz 2026-03-03-0001.rdb.gz":       NoProof,
		"02-03-2026-0001.rdb 02-03-2026-0002.rdb":             NoProof,
		"2026-03-02-0002.rdb 2026-03-03-0002.rdb":             SamePath,
		"2026-03-02-05-10-0002.rdb 2026-03-03-05-12-0002.rdb": SamePath,
		"2026-03-02-0000.rdb 2026-03-02-0100.rdb":             SamePath,
	} {
		first, second, _ := strings.Cut(pair, " ")
		if got := of(second, 1772400001).RelationTo(of(first, 1772400000)); got.Proof != want {
			t.Errorf("%s: %+v, want the proof %d", pair, got, want)
		}
	}
}
