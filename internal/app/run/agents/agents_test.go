package agents

import (
	"crypto/tls"
	"crypto/x509"
	"strings"
	"testing"
)

// TestReachable checks that a run refuses agents on other machines if the
// target listens on loopback only.
func TestReachable(t *testing.T) {
	for _, test := range []struct {
		attached           bool
		target, own, agent string
		want               string
	}{
		{false, "reference", "here", "here", ""},
		{false, "reference", "here", "there", "listens on loopback"},
		{true, "redis://127.0.0.1:7000", "here", "here", ""},
		{true, "redis://127.0.0.1:7000", "here", "there", "address of this machine only"},
		{true, "redis://10.0.0.1:7000", "here", "there", ""},
	} {
		err := reachable(test.attached, test.target, test.own, test.agent)
		if (err == nil) != (test.want == "") || err != nil && !strings.Contains(err.Error(), test.want) {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

func TestTokensAreNotShown(t *testing.T) {
	o := Link{Token: "s3cret", Join: "nats://me:pass@127.0.0.1"}
	redacted := strings.Join(o.HideToken([]string{"run", "--token=s3cret", "--token", "s3cret", "--join", o.Join}), " ")
	if want := "run --token=TOKEN --token TOKEN --join nats://TOKEN@127.0.0.1"; redacted != want {
		t.Errorf("redacted arguments = %s, want %s", redacted, want)
	}
}

func TestJoinFlags(t *testing.T) {
	server := &tls.Config{Certificates: []tls.Certificate{{Leaf: &x509.Certificate{DNSNames: []string{"load.test"}}}}}
	for _, test := range []struct {
		link   Link
		server *tls.Config
		want   string
	}{
		{Link{Listen: ":0"}, nil, "--join nats://192.0.2.1:4222"},
		{Link{Listen: ":0", Cert: "/my cert", Key: "/key"}, server, "--join tls://load.test:4222 --link-ca '/my cert'"},
		{Link{Listen: ":0", CA: "/ca", Cert: "/cert", Key: "/key"}, server, "--join tls://load.test:4222 --link-ca /ca --link-cert /cert --link-key /key"},
	} {
		if got := test.link.joinFlags("[::]:4222", test.server, []string{"192.0.2.1"}); got != test.want {
			t.Errorf("got %s, want %s", got, test.want)
		}
	}
}
