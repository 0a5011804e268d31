// The HTTP interface translates between JSON and raft.Control. It decides
// nothing itself.
//
// The interface uses the same port as Redis clients, so a web page in a user's
// browser could send requests to it. Therefore it refuses a request that comes
// from another site, or whose body is not declared as JSON. It also refuses a
// request if the name in its Host header is not allowed, because a site can
// make its own name point to this machine.

package plane

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	_ "embed"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"slotbench/server/internal/raft"
)

// The limits of a request.
const (
	maxBodyBytes = 1 << 20
	// decisionTimeout is how long a request waits for the
	// cluster's decision.
	decisionTimeout = 10 * time.Second
	// refreshTimeout is how long a request waits for the latest
	// state. If there is no majority, the answer contains the state that this
	// node has.
	refreshTimeout = time.Second
)

// RESTConfig holds the settings of the HTTP interface.
type RESTConfig struct {
	Control  raft.Control
	Password func() string   // "": none is needed
	Hosts    func() []string // names that a Host header may contain, in addition to the names that the node has announced
}

// api answers the requests.
type api struct{ RESTConfig }

//go:embed openapi.json
var description []byte

// routes returns the functions that answer requests, by method and path. Each
// function returns the status and the body of the answer.
func (a *api) routes() map[string]func(*http.Request) (int, any, error) {
	return map[string]func(*http.Request) (int, any, error){
		"GET /v1/cluster/nodes":           a.nodes,
		"POST /v1/cluster/nodes":          a.addNode,
		"DELETE /v1/cluster/nodes/{id}":   a.removeNode,
		"POST /v1/cluster/create":         a.create,
		"GET /v1/cluster/slots":           a.slots,
		"GET /v1/cluster/slots/{slot}":    a.slot,
		"POST /v1/cluster/slots/allocate": a.allocate,
		"GET /v1/cluster/operations":      a.operations,
		"GET /v1/cluster/operations/{id}": a.operation,
		"GET /v1/cluster/health":          a.health,
		"GET /v1/openapi.json":            func(*http.Request) (int, any, error) { return http.StatusOK, json.RawMessage(description), nil },
	}
}

// NewREST returns the HTTP handler for the whole interface.
func NewREST(config RESTConfig) http.Handler {
	a := &api{config}
	mux := http.NewServeMux()
	for pattern, answer := range a.routes() {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			ctx, cancel := context.WithTimeout(r.Context(), decisionTimeout)
			defer cancel()
			r = r.WithContext(ctx)
			r.Body = http.MaxBytesReader(w, r.Body, maxBodyBytes)
			status, body, err := answer(r)
			if err != nil {
				refuse(w, err)
				return
			}
			write(w, status, body)
		})
	}
	return a.guard(plainErrors(mux))
}

// fault is the error with which a request is refused.
type fault struct {
	status int
	Text   string          `json:"error"`
	Want   json.RawMessage `json:"want,omitempty"` // an example of a correct body
}

// Error returns the error message.
func (f *fault) Error() string { return f.Text }

// statuses holds the HTTP status for each refusal reason.
var statuses = map[raft.Reason]int{
	raft.Invalid: http.StatusBadRequest, raft.Unknown: http.StatusNotFound,
	raft.Conflict: http.StatusConflict, raft.Unavailable: http.StatusServiceUnavailable,
}

// refuse answers a request with an error.
func refuse(w http.ResponseWriter, err error) {
	f := &fault{status: http.StatusInternalServerError, Text: err.Error()}
	var refusal *raft.Refusal
	var tooLarge *http.MaxBytesError
	switch {
	case errors.As(err, &f):
		f = &fault{f.status, err.Error(), f.Want} // err may wrap f with the location of the error
	case errors.As(err, &refusal):
		f.status = statuses[refusal.Reason]
	case errors.As(err, &tooLarge):
		f.status, f.Text = http.StatusRequestEntityTooLarge, "the body is larger than 1 MiB"
	case errors.Is(err, errFull):
		f.status = http.StatusServiceUnavailable
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, errUndecided):
		f.status, f.Text = http.StatusGatewayTimeout, "the cluster has not decided in time and may do so later: look at /v1/cluster/operations before you repeat the request"
	}
	if f.status == http.StatusServiceUnavailable {
		w.Header().Set("Retry-After", "1")
	}
	write(w, f.status, f)
}

// write answers a request with a status and a JSON body.
func write(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
	if o, ok := body.(accepted); ok {
		w.Header().Set("Location", o.Location)
	}
	w.WriteHeader(status)
	encoder := json.NewEncoder(w)
	encoder.SetIndent("", "  ")
	_ = encoder.Encode(body) // fails only if the client is gone
}

// plainErrors passes requests to the router, and turns the router's plain-text
// errors into JSON.
func plainErrors(mux *http.ServeMux) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, pattern := mux.Handler(r); pattern != "" {
			mux.ServeHTTP(w, r)
			return
		}
		status := &statusOnly{header: w.Header()}
		mux.ServeHTTP(status, r)
		f := &fault{status: status.code, Text: "there is no " + r.URL.Path + ": /v1/openapi.json describes all paths"}
		if status.code == http.StatusMethodNotAllowed {
			f.Text = r.URL.Path + " does not take " + r.Method + ", but " + w.Header().Get("Allow")
		}
		refuse(w, f)
	})
}

// statusOnly drops the body of an answer, and keeps the status and the headers.
type statusOnly struct {
	header http.Header
	code   int
}

func (s *statusOnly) Header() http.Header         { return s.header }
func (s *statusOnly) Write(p []byte) (int, error) { return len(p), nil }
func (s *statusOnly) WriteHeader(code int)        { s.code = code }

// guard refuses requests that a web page may have sent, and requests without
// the password.
func (a *api) guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		site := r.Header.Get("Sec-Fetch-Site")
		switch {
		case r.Header.Get("Origin") != "" || site != "" && site != "none":
			refuse(w, &fault{status: http.StatusForbidden, Text: "web pages may not use this interface"})
		case !a.allowedHost(r.Host):
			refuse(w, &fault{status: http.StatusForbidden, Text: "this node does not go by the name " + r.Host +
				": use its IP address, or start it with --rest-hosts " + r.Host})
		case !a.allowedPassword(r):
			w.Header().Set("WWW-Authenticate", `Basic realm="cluster", charset="UTF-8"`)
			refuse(w, &fault{status: http.StatusUnauthorized, Text: "the password of AUTH is required, with any user name, or as a Bearer token"})
		case r.Method == http.MethodPost && !isJSON(r.Header.Get("Content-Type")):
			refuse(w, &fault{status: http.StatusUnsupportedMediaType, Text: "the body must be JSON, with the header Content-Type: application/json"})
		default:
			next.ServeHTTP(w, r)
		}
	})
}

func isJSON(contentType string) bool {
	kind, _, _ := strings.Cut(contentType, ";")
	return strings.EqualFold(strings.TrimSpace(kind), "application/json")
}

// allowedHost reports whether a Host header is allowed. IP addresses are always
// allowed, because a request from a web page carries the name of its site. An
// empty Host is allowed, too: only HTTP/1.0 clients omit it, and no browser
// does.
func (a *api) allowedHost(hostPort string) bool {
	host := hostOfURL(hostPort)
	if _, err := netip.ParseAddr(host); err == nil || host == "" || strings.EqualFold(host, "localhost") {
		return true
	}
	is := func(name string) bool { return name != "" && strings.EqualFold(name, host) }
	if slices.ContainsFunc(a.Hosts(), is) {
		return true
	}
	v := a.Control.View()
	return v.State != nil && slices.ContainsFunc(v.Nodes, func(n raft.Node) bool { return is(n.Hostname) || is(n.Host) })
}

// hostOfURL returns a Host header without the port and the brackets of an IPv6
// address.
func hostOfURL(hostPort string) string {
	if host, _, err := net.SplitHostPort(hostPort); err == nil {
		return host
	}
	return strings.Trim(hostPort, "[]")
}

func (a *api) allowedPassword(r *http.Request) bool {
	password := a.Password()
	if password == "" {
		return true
	}
	_, given, ok := r.BasicAuth()
	if !ok {
		given, ok = strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	}
	// Hashes have equal lengths, so that the comparison takes the same time for
	// every password.
	want, got := sha256.Sum256([]byte(password)), sha256.Sum256([]byte(given))
	return ok && subtle.ConstantTimeCompare(want[:], got[:]) == 1
}
