// Package jmx calls the MBeans of a running JVM over RMI, without starting a JVM. nodetool needs a second of CPU
// or more, which can delay a reload by half a minute on a busy host.
//
// It implements enough of RMI and Java serialization to read attributes and call operations that take strings. Results
// may be strings, numbers, lists, sets and maps. It refuses anything else, and TLS unless the caller configures it. An agent
// then runs nodetool. It connects only to the given host, whatever host a stub names. Answers are limited in size and time.
package jmx

import (
	"context"
	"crypto/sha1" // of the wire protocol: a method goes by the beginning of its signature's hash
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// maxWait limits a connection whose context has no deadline.
const maxWait = 30 * time.Second

// remote is an exported object: its port and its object ID.
type remote struct {
	port uint16
	id   [22]byte
	tls  bool
}

// Constants for looking up the JMX connector in the RMI registry, whose object ID is all zeros.
const (
	registryLookup = 2
	registryHash   = 0x44154dc9d4e63bdf
	connectorName  = "jmxrmi"
)

// methods of javax.management.remote.rmi.RMIServer and RMIConnection.
var (
	newClient    = method("newClient(Ljava/lang/Object;)Ljavax/management/remote/rmi/RMIConnection;")
	closeClient  = method("close()V")
	getAttribute = method("getAttribute(Ljavax/management/ObjectName;Ljava/lang/String;Ljavax/security/auth/Subject;)Ljava/lang/Object;")
	invoke       = method("invoke(Ljavax/management/ObjectName;Ljava/lang/String;Ljava/rmi/MarshalledObject;[Ljava/lang/String;Ljavax/security/auth/Subject;)Ljava/lang/Object;")
)

// method is the hash by which a call names a method (Java Remote Method Invocation Specification, 8.3).
func method(signature string) int64 {
	sum := sha1.Sum(appendUTF(nil, signature))
	return int64(binary.LittleEndian.Uint64(sum[:8]))
}

// Login is a user and password. A nil Login connects without credentials.
type Login struct{ User, Password string }

// Conn is a session with the beans of one JVM.
type Conn struct {
	host    string
	tls     *tls.Config
	session remote
}

// Registry is the place of a JVM's RMI registry.
type Registry struct {
	Host string
	Port uint16
	// Encrypted says that the registry itself uses TLS. Sessions may use it in either case.
	Encrypted bool
	// TLS is nil to refuse TLS.
	TLS *tls.Config
}

// Connector is the object of a JVM that opens sessions.
type Connector struct {
	conn   Conn
	server remote
}

// Dial opens a session without TLS at the port of the JVM's RMI registry.
func Dial(ctx context.Context, host string, port uint16, login *Login) (*Conn, error) {
	connector, err := Registry{Host: host, Port: port}.Lookup(ctx)
	if err != nil {
		return nil, err
	}
	return connector.Open(ctx, login)
}

// Lookup asks the registry for the JMX connector.
func (r Registry) Lookup(ctx context.Context) (Connector, error) {
	c := Conn{host: r.Host, tls: r.TLS}
	server, err := c.object(c.call(ctx, remote{port: r.Port, tls: r.Encrypted}, registryLookup, registryHash, text(connectorName)))
	return Connector{c, server}, err
}

// Encrypted reports whether logins and sessions use TLS.
func (k Connector) Encrypted() bool { return k.server.tls }

// Open opens a session.
func (k Connector) Open(ctx context.Context, login *Login) (_ *Conn, err error) {
	credentials := null()
	if login != nil {
		credentials = texts(login.User, login.Password)
	}

	c := k.conn
	if c.session, err = c.object(c.call(ctx, k.server, -1, newClient, credentials)); err != nil {
		return nil, err
	}
	return &c, nil
}

// Close ends the session. If the call fails, the server times the session out.
func (c *Conn) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_, _ = c.call(ctx, c.session, -1, closeClient)
}

// Invoke calls an operation that takes only strings, and discards its result.
func (c *Conn) Invoke(ctx context.Context, bean, operation string, arguments ...string) error {
	_, err := c.Text(ctx, bean, operation, arguments...)
	return err
}

// Text calls an operation that takes only strings. It returns "" unless the result is a string.
func (c *Conn) Text(ctx context.Context, bean, operation string, arguments ...string) (string, error) {
	values, signature := null(), null()
	if len(arguments) > 0 {
		values, signature = marshalled(arguments), texts(slices.Repeat([]string{"java.lang.String"}, len(arguments))...)
	}

	value, err := c.call(ctx, c.session, -1, invoke, objectName(bean), text(operation), values, signature, null())
	result, _ := value.(string)
	return result, err
}

// Attribute reads an attribute: a string, an Object or nil.
func (c *Conn) Attribute(ctx context.Context, bean, name string) (any, error) {
	return c.call(ctx, c.session, -1, getAttribute, objectName(bean), text(name), null())
}

// object converts the result of a call to a remote object.
func (c *Conn) object(v any, err error) (remote, error) {
	if err != nil {
		return remote{}, err
	}
	return remoteOf(v)
}

// Transport constants (Java Remote Method Invocation Specification, 10.2).
const (
	singleOp   = 0x4c
	callWord   = 0x50
	returnWord = 0x51
	returned   = 1
	threw      = 2
)

// tlsAlert is the first byte of a TLS server's answer to plaintext (RFC 8446, 5.1).
const tlsAlert = 0x15

// call makes one call on a new connection. A remote exception has the reason "jmx-refused", a port with TLS "jmx-tls", and
// any other error "jmx-unknown".
func (c *Conn) call(ctx context.Context, to remote, operation int32, hash int64, arguments ...[]byte) (any, error) {
	if to.tls && c.tls == nil {
		return nil, unknown(nil, "the sessions of JMX use TLS")
	}

	ctx, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	var d net.Dialer
	conn, err := d.DialContext(ctx, "tcp", net.JoinHostPort(c.host, strconv.Itoa(int(to.port))))
	if err != nil {
		return nil, unknown(err, "JMX cannot be reached")
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.SetDeadline(time.Unix(1, 0)) })()

	var stream io.ReadWriter = conn
	if to.tls {
		stream = tls.Client(conn, c.tls)
	}

	m := append([]byte("JRMI"), 0, 2, singleOp, callWord)
	m = append(m, streamHeader...)
	m = append(m, tcBlockData, 34)
	m = append(m, to.id[:]...)
	m = binary.BigEndian.AppendUint32(m, uint32(operation))
	m = binary.BigEndian.AppendUint64(m, uint64(hash))
	for _, a := range arguments {
		m = append(m, a...)
	}
	if _, err := stream.Write(m); err != nil {
		return nil, unknown(err, "JMX was not asked")
	}
	r := newReader(stream)
	switch word := r.byte(); {
	case r.err != nil:
	case word == tlsAlert:
		return nil, fault.New(fault.Unavailable, "jmx-tls", "JMX requires TLS").Do("run nodetool --ssl")
	case word != returnWord:
		return nil, unknown(nil, fmt.Sprintf("what listens there does not speak RMI: it begins with %#x", word))
	}
	kind, value := r.reply()
	switch {
	case r.err != nil:
		return nil, unknown(r.err, "the answer of JMX is not understood")
	case kind == threw:
		return nil, fault.New(fault.Refused, "jmx-refused", "%s", exception(value))
	case kind != returned:
		return nil, unknown(nil, "the answer of JMX is neither a value nor an exception")
	}
	return value, nil
}

func unknown(err error, what string) error {
	if err == nil {
		return fault.New(fault.Unavailable, "jmx-unknown", "%s", what).Do("run nodetool")
	}
	return fault.Wrap(err, fault.Unavailable, "jmx-unknown", "%s", what).Do("run nodetool")
}
