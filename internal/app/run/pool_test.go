package run

import "testing"

func TestGoRedisPool(t *testing.T) {
	type options = map[string]any
	for _, c := range []struct {
		options   options
		pipelines bool
		want      int
	}{
		{options{"MaxRetries": 3.0}, true, 0},
		{options{"pool_size": 50.0}, false, 50},
		{options{"MaxActiveConns": 30.0}, false, 30},
		{options{"PoolSize": 50.0, "MaxActiveConns": 30.0}, false, 30},
		{options{"PoolSize": 50.0}, true, 60},
		{options{"PoolSize": 50.0, "PipelinePoolSize": 2.0}, true, 52},
		{options{"PoolSize": 50.0, "PipelinePoolSize": -1.0}, true, 50},
	} {
		if got := goRedisPool(c.options, c.pipelines); got != c.want {
			t.Errorf("%v, pipelines %v: %d connections, want %d", c.options, c.pipelines, got, c.want)
		}
	}
}
