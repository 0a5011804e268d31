package request

// NoPort is the class of a request that failed for want of a local port.
const NoPort = "no-local-port"

// NoPortAdvice explains errors of that class.
const NoPortAdvice = "this machine has run out of ephemeral ports, since a closed connection keeps its port for a minute (TIME_WAIT): " +
	"reconnect less often, widen net.ipv4.ip_local_port_range, set net.ipv4.tcp_tw_reuse=1, or use a unix socket"
