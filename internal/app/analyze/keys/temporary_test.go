package keys

import "testing"

func TestSoundsTemporary(t *testing.T) {
	for want, names := range map[bool][]string{
		true: {"session:*", "spring:sessions:*", "PHPREDIS_SESSION:*", "userCache:*", "rate_limit:*", "api:rateLimiter:*", "job:*:lock", "temp:*"},
		false: {
			"corporate:*", "blocklist:*", "clock:*", "template:*", "generated:*", "exchange:rate:*", "credit:limit:*",
			"sensor:*:temp", "bull:mail:failed", "assessment:*", "footprint:*",
		},
	} {
		for _, name := range names {
			if soundsTemporary(name) != want {
				t.Errorf("soundsTemporary(%q) = %v", name, !want)
			}
		}
	}
}
