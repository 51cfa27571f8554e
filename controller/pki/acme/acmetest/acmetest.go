// Package acmetest runs what ACME challenges connect to, on loopback: a DNS server and a responder for http-01.
package acmetest

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path"
	"strings"
	"sync"

	"golang.org/x/net/dns/dnsmessage"
)

// DNS answers over UDP. Every name has the address 127.0.0.1, unless Addresses has another.
type DNS struct {
	// Addresses maps a name without its final dot to a netip.Addr of IPv4.
	Addresses sync.Map
	txt       func(name string) []string
	conn      net.PacketConn
}

// NewDNS starts a server. txt returns the TXT records of a name without its final dot, and may be nil.
func NewDNS(txt func(name string) []string) (*DNS, error) {
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	d := &DNS{txt: txt, conn: conn}
	go d.serve()
	return d, nil
}

// Address returns the server's address and port.
func (d *DNS) Address() string { return d.conn.LocalAddr().String() }

// Close stops the server.
func (d *DNS) Close() { d.conn.Close() }

func (d *DNS) serve() {
	packet := make([]byte, 1500)
	for {
		n, from, err := d.conn.ReadFrom(packet)
		if err != nil {
			return
		}
		var m dnsmessage.Message
		if m.Unpack(packet[:n]) != nil || len(m.Questions) != 1 {
			continue
		}
		m.Response, m.RecursionAvailable, m.Additionals, m.Answers = true, true, nil, d.answers(m.Questions[0])
		if answer, err := m.Pack(); err == nil {
			_, _ = d.conn.WriteTo(answer, from)
		}
	}
}

func (d *DNS) answers(q dnsmessage.Question) (all []dnsmessage.Resource) {
	name := strings.TrimSuffix(q.Name.String(), ".")
	header := dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}
	switch {
	case q.Type == dnsmessage.TypeA:
		address := netip.MustParseAddr("127.0.0.1")
		if other, ok := d.Addresses.Load(name); ok {
			address = other.(netip.Addr)
		}
		all = append(all, dnsmessage.Resource{Header: header, Body: &dnsmessage.AResource{A: address.As4()}})
	case q.Type == dnsmessage.TypeTXT && d.txt != nil:
		for _, text := range d.txt(name) {
			all = append(all, dnsmessage.Resource{Header: header, Body: &dnsmessage.TXTResource{TXT: []string{text}}})
		}
	}
	return all
}

// Responder answers http-01 on a port of 127.0.0.1.
type Responder struct {
	*httptest.Server
	// Answers maps a token to its key authorization, or to a URL to redirect to.
	Answers sync.Map
}

// NewResponder starts a Responder. It closes each connection, as if every name had a server of its own.
func NewResponder() *Responder {
	r := &Responder{}
	r.Server = httptest.NewServer(r)
	return r
}

// Port returns the responder's port.
func (r *Responder) Port() int { return r.Listener.Addr().(*net.TCPAddr).Port }

func (r *Responder) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	w.Header().Set("Connection", "close")
	value, _ := r.Answers.Load(path.Base(q.URL.Path))
	switch answer, _ := value.(string); {
	case answer == "":
		http.NotFound(w, q)
	case strings.Contains(answer, "://"):
		http.Redirect(w, q, answer, http.StatusFound)
	default:
		_, _ = io.WriteString(w, answer+"\n")
	}
}
