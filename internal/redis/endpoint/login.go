package endpoint

import (
	"context"

	"github.com/redis/go-redis/v9"
)

// Login returns the function that a go-redis client must call on each new
// connection. Only users with an empty password need one, because the library
// sends no AUTH for them. For all others, Login returns nil.
func Login(username, password string, protocol int) func(context.Context, *redis.Conn) error {
	if username == "" || password != "" {
		return nil
	}
	return func(ctx context.Context, conn *redis.Conn) error {
		if protocol == 3 { // the server refused the earlier HELLO, because it came before the login
			return conn.Do(ctx, "HELLO", protocol, "AUTH", username, "").Err()
		}
		return conn.AuthACL(ctx, username, "").Err()
	}
}
