package sshhost

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"time"

	"golang.org/x/crypto/ssh"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// connectTimeout limits the connection to one host, with its handshake and login.
const connectTimeout = 20 * time.Second

// Dialer logs in to hosts.
type Dialer struct {
	Signer ssh.Signer
	// Allows decides whether this machine may connect to an address that a host name resolved to. Hosts behind a jump
	// host are that host's business.
	Allows func(name string, to netip.AddrPort) bool
	Now    func() time.Time
	Pacer  *Pacer
}

// Client is a connection to a host.
type Client struct {
	ssh  *ssh.Client
	host Host
	// first is the connection to the route's first host. It carries the connections to all later ones.
	first net.Conn
}

// Dial connects to the last host of a route through the ones before it. The connection is cut when ctx ends.
func (d Dialer) Dial(ctx context.Context, route []Host) (*Client, error) {
	c := &Client{}
	for _, host := range route {
		if err := d.Pacer.pace(ctx, host.Address, func() error { return c.extend(ctx, d, host) }); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// extend adds one host to the client's route. It cuts the connection if that fails.
func (c *Client) extend(ctx context.Context, d Dialer, host Host) (err error) {
	if c.first == nil {
		if c.first, err = d.connect(ctx, host.Address); err != nil {
			return err
		}
		context.AfterFunc(ctx, c.Close)
	}
	timer := time.AfterFunc(connectTimeout, c.Close)
	if err = c.login(d, host); !timer.Stop() {
		err = errUnreachable(context.DeadlineExceeded, host.Address)
	}
	if err != nil {
		c.Close()
	}
	return err
}

// Close cuts the connection.
func (c *Client) Close() { c.first.Close() }

func (d Dialer) connect(ctx context.Context, address string) (net.Conn, error) {
	name, _, _ := net.SplitHostPort(address)
	refused := fault.New(fault.Refused, "host-not-allowed", "the controllers may not connect to %s", address).
		Do("an administrator adds its network to push.allow in controller.yaml")
	dialer := net.Dialer{Timeout: connectTimeout, Control: func(_, resolved string, _ syscall.RawConn) error {
		if to, err := netip.ParseAddrPort(resolved); err != nil || !d.Allows(name, to) {
			return refused
		}
		return nil
	}}
	conn, err := dialer.DialContext(ctx, "tcp", address)
	if errors.Is(err, refused) {
		return nil, refused
	} else if err != nil {
		return nil, errUnreachable(err, address)
	}
	return conn, nil
}

func (c *Client) login(d Dialer, host Host) error {
	known, err := host.parseKeys()
	if err != nil {
		return err
	}
	conn := c.first
	if c.ssh != nil {
		if conn, err = c.ssh.Dial("tcp", host.Address); err != nil {
			return c.forwardFault(err, host.Address)
		}
	}
	secure := ssh.SupportedAlgorithms()
	session, channels, requests, err := ssh.NewClientConn(conn, host.Address, &ssh.ClientConfig{
		Config: ssh.Config{KeyExchanges: secure.KeyExchanges, Ciphers: secure.Ciphers, MACs: secure.MACs},
		User:   host.User, Auth: []ssh.AuthMethod{ssh.PublicKeys(d.Signer)}, HostKeyAlgorithms: known.algorithms(),
		HostKeyCallback: func(_ string, _ net.Addr, key ssh.PublicKey) error { return known.verify(host.Address, key, d.Now()) }})
	if err != nil {
		return loginFault(err, host)
	}
	c.ssh, c.host = ssh.NewClient(session, channels, requests), host
	return nil
}

func (c *Client) forwardFault(err error, address string) error {
	refusal, ok := errors.AsType[*ssh.OpenChannelError](err)
	if !ok {
		return c.Lost(err)
	}
	f := fault.Wrap(err, fault.Unavailable, "ssh-unreachable", "the jump host %s cannot reach %s", c.host.Address, address)
	if refusal.Reason == ssh.Prohibited {
		return f.Do("allow it on the jump host: see AllowTcpForwarding and PermitOpen in sshd_config, and the options in authorized_keys")
	}
	return f.Do("check the address, that sshd runs there, and the route from the jump host")
}

func loginFault(err error, host Host) error {
	if f, ok := errors.AsType[*fault.Error](err); ok {
		return f
	}
	if e, ok := errors.AsType[*ssh.AlgorithmNegotiationError](err); ok && e.What == "host key" {
		return fault.New(fault.Refused, "host-key-changed", "%s has no host key or certificate of the known types", host.Address).
			Do(hostKeyRemedy)
	} else if ok {
		return fault.Wrap(err, fault.Refused, "ssh-algorithms", "%s shares no secure algorithm with the controller", host.Address).
			Do("allow one of ours in KexAlgorithms, Ciphers or MACs of its sshd_config")
	}
	if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE) {
		return fault.Wrap(err, fault.Unavailable, loginDropped, "%s closed the connection before the login", host.Address).
			Do("read the log of its sshd; MaxStartups, PerSourcePenalties or hosts.deny may turn the controllers away")
	}
	if strings.Contains(err.Error(), "unable to authenticate") { // the library has no error type for this
		return fault.New(fault.Refused, "ssh-login-refused", "%s refuses the key for the user %s", host.Address, host.User).
			Do("add the key that `csm node push settings` shows to that user's authorized_keys, or renew its certificate")
	}
	return errUnreachable(err, host.Address)
}

func errUnreachable(err error, address string) error {
	return fault.Wrap(err, fault.Unavailable, "ssh-unreachable", "cannot connect to %s over SSH", address).
		Do("check that sshd runs there, and that every controller can reach it")
}
