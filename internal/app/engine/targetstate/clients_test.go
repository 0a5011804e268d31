package targetstate

import "testing"

func TestFirstUserIsAnApplication(t *testing.T) {
	const list = "id=1 addr=exporter cmd=info\nid=2 addr=node cmd=restore-asking\nid=3 addr=application cmd=restore\n"
	if got := firstUser(clientsBefore(list, 4)); got != "application" {
		t.Errorf("got %q", got)
	}
}
