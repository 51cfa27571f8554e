// Package probe examines one TCP port: its certificate chain, its TLS settings and whether Cassandra is behind it.
//
// It verifies nothing and presents no credential. It sends TLS handshakes, a CQL OPTIONS request, the header of an RMI
// stream and five bytes of an internode greeting, and nothing else. Every connection is bounded in time and in bytes.
package probe

// Service is what listens on a port.
type Service string

// The services that a probe tells apart. The empty Service is any other.
const (
	CQL       Service = "cql"
	Internode Service = "internode"
	JMX       Service = "jmx"
)

// Encryption says whether a port speaks TLS.
type Encryption string

// The values of Encryption.
const (
	// TLS means that the port speaks TLS. Only Cassandra's ports are also tried in plaintext.
	TLS Encryption = "tls"
	// Optional means that the port speaks TLS and plaintext.
	Optional Encryption = "optional"
	// Plaintext means that the port answered without TLS.
	Plaintext Encryption = "plaintext"
	// Unknown means that the port accepted a connection and gave no usable answer.
	Unknown Encryption = "unknown"
)

// Result is what a probe learnt about an open port. Its JSON form is stored.
type Result struct {
	Service    Service    `json:"service,omitempty" enum:"cql,internode,jmx"`
	Confirmed  bool       `json:"serviceConfirmed,omitempty" doc:"the service answered; otherwise the port number names it"`
	Encryption Encryption `json:"encryption" enum:"tls,optional,plaintext,unknown"`
	ClientAuth string     `json:"clientAuth,omitempty" enum:"requested,required" doc:"absent if no client certificate is asked for"`

	Protocols   []string `json:"protocols,omitempty" example:"[\"TLS 1.3\"]" doc:"versions that the port accepted, newest first"`
	Suite       string   `json:"suite,omitempty" example:"TLS_AES_128_GCM_SHA256" doc:"chosen in the first handshake"`
	KeyExchange string   `json:"keyExchange,omitempty" example:"X25519MLKEM768" doc:"chosen in the first handshake"`
	WeakSuites  []string `json:"weakSuites,omitempty" doc:"accepted suites without authenticated encryption or forward secrecy"`
	Exhaustive  bool     `json:"exhaustive,omitempty" doc:"the port accepts no further weak suite and no further version below TLS 1.2"`
	Suites      []string `json:"suites,omitempty" doc:"suites that the port accepted, in any version"`
	AllSuites   bool     `json:"allSuites,omitempty" doc:"the port accepts no further suite and no further version"`
	AllKeyTypes bool     `json:"allKeyTypes,omitempty" doc:"the port has no further certificate for another type of key"`

	Problem     string `json:"problem,omitempty" example:"no complete answer within 5s" doc:"why the result is incomplete"`
	Connections int    `json:"connections" example:"2"`

	// Chain holds the certificates as the server sent them, in DER. They are not parsed.
	Chain [][]byte `json:"-"`
	// OtherChains are the chains for other types of keys. Only a deep probe finds them.
	OtherChains [][][]byte `json:"-"`
}

// Chains returns Chain and OtherChains. None of them is empty.
func (r Result) Chains() [][][]byte {
	if len(r.Chain) == 0 {
		return nil
	}
	return append([][][]byte{r.Chain}, r.OtherChains...)
}
