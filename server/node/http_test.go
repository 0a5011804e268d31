package node

import "testing"

// httpIsNotACommand sends HTTP requests such as a browser would send for a
// malicious web page. The server must close the connection before it runs the
// commands in the request's body.
func httpIsNotACommand(t *testing.T, start starter) {
	var log testLog
	addr := start(t, nil, log.logger())
	other := dial(t, addr)
	for _, head := range []string{
		"POST / HTTP/1.1\r\n",
		"post\r\n",
		"GET / HTTP/1.1\r\nHost: 127.0.0.1\r\n",
		"PUT / HTTP/1.1\r\nhOSt: 127.0.0.1\r\n\r\n",
		"*1\r\n$5\r\nHost:\r\n",
		"MULTI\r\nPOST / HTTP/1.1\r\n",
	} {
		c := dial(t, addr)
		c.send([]byte(head + "\r\nSET a by-a-page\r\n*3\r\n$3\r\nSET\r\n$1\r\na\r\n$9\r\nby-a-page\r\n"))
		for c.reply() != "" { // read until the server closes the connection
		}
		other.expect("GET a", "$-1\r\n")
	}
	if n := log.count("a web page may be trying"); n != 1 {
		t.Errorf("the log mentions HTTP %d times, want once", n)
	}
	other.expect("EVAL \"return redis.pcall('POST')['err']\" 0", bulk("ERR Unknown Redis command called from script"))
}
