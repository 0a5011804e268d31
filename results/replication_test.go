package results

import "testing"

func TestReplicationStaysSmall(t *testing.T) {
	r := Replication{EverySeconds: 0.5}
	const seconds = 3600
	for at := 0.0; at <= seconds; at += r.EverySeconds {
		r.Add(ReplicationPoint{AtSeconds: at, Replicas: 1 + int(at)/1800, BehindBytes: int64(at), FullSyncs: int64(at / 1000)})
	}
	r.Close()
	if n := len(r.Points); n > MaxReplicationPoints || n < MaxReplicationPoints/2 || r.EverySeconds != 8 {
		t.Errorf("%d points, one every %v s", n, r.EverySeconds)
	}
	for i := 1; i < len(r.Points); i++ {
		if apart := r.Points[i].AtSeconds - r.Points[i-1].AtSeconds; apart <= 0 || apart > r.EverySeconds {
			t.Fatalf("points %d and %d are %v s apart", i-1, i, apart)
		}
	}
	if r.Replicas != 3 || r.BehindMax != seconds || r.FullSyncs != 3 || r.BehindP50 < seconds/3 || r.BehindP50 > 2*seconds/3 {
		t.Errorf("wrong summary: %d replicas, maximum lag %d, median lag %d, %d full syncs", r.Replicas, r.BehindMax, r.BehindP50, r.FullSyncs)
	}
}
