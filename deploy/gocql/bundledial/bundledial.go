// Package bundledial lets apache/cassandra-gocql-driver connect with a Secure Connect Bundle. It uses nothing of CSM, so
// an application can copy it.
package bundledial

import (
	"archive/zip"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"net"
	"net/http"
	"strconv"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

const timeout = 20 * time.Second

type config struct {
	Host, Username, Password string
	Port                     int
}

type dialer struct {
	tls           *tls.Config
	LocalDC       string   `json:"local_dc"`
	ContactPoints []string `json:"contact_points"`
	Proxy         string   `json:"sni_proxy_address"`
}

// NewCluster reads a bundle, asks its gateway for the nodes, and returns the configuration of a session.
func NewCluster(ctx context.Context, path string) (*gocql.ClusterConfig, error) {
	c, secure, err := read(path)
	if err != nil {
		return nil, err
	}
	d := &dialer{tls: secure}
	if err := d.fetchMetadata(ctx, net.JoinHostPort(c.Host, strconv.Itoa(c.Port))); err != nil {
		return nil, err
	}
	cluster := gocql.NewCluster("0.0.0.1") // the driver wants an address, and the dialer ignores it
	cluster.HostDialer, cluster.ConnectTimeout, cluster.Timeout = d, timeout, timeout
	cluster.PoolConfig.HostSelectionPolicy = gocql.TokenAwareHostPolicy(gocql.DCAwareRoundRobinPolicy(d.LocalDC))
	cluster.Authenticator = gocql.PasswordAuthenticator{Username: c.Username, Password: c.Password}
	return cluster, nil
}

func read(path string) (c config, _ *tls.Config, err error) {
	archive, err := zip.OpenReader(path)
	if err != nil {
		return c, nil, err
	}
	defer archive.Close()
	files := map[string][]byte{}
	for _, name := range []string{"config.json", "ca.crt", "cert", "key"} {
		if files[name], err = fs.ReadFile(archive, name); err != nil {
			return c, nil, err
		}
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(files["ca.crt"])
	own, err := tls.X509KeyPair(files["cert"], files["key"])
	err = errors.Join(err, json.Unmarshal(files["config.json"], &c))
	return c, &tls.Config{ServerName: c.Host, RootCAs: roots, Certificates: []tls.Certificate{own}}, err
}

func (d *dialer) fetchMetadata(ctx context.Context, address string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+address+"/metadata", nil)
	if err != nil {
		return err
	}
	client := http.Client{Timeout: timeout, Transport: &http.Transport{TLSClientConfig: d.tls, DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	metadata := struct {
		ContactInfo *dialer `json:"contact_info"`
	}{d}
	if err := json.NewDecoder(io.LimitReader(response.Body, 1<<20)).Decode(&metadata); err != nil || len(d.ContactPoints) == 0 {
		return fmt.Errorf("the gateway names no node (%s)", response.Status)
	}
	return nil
}

// DialHost sends the node's host ID as the server name, and expects the gateway's name in the node's certificate.
func (d *dialer) DialHost(ctx context.Context, host *gocql.HostInfo) (*gocql.DialedHost, error) {
	secure := d.tls.Clone()
	secure.ServerName = cmp.Or(host.HostID(), d.ContactPoints[rand.IntN(len(d.ContactPoints))])
	secure.InsecureSkipVerify = true // VerifyConnection checks the chain, with the other name
	secure.VerifyConnection = func(s tls.ConnectionState) error {
		intermediates := x509.NewCertPool()
		for _, c := range s.PeerCertificates[1:] {
			intermediates.AddCert(c)
		}
		_, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{DNSName: d.tls.ServerName, Roots: d.tls.RootCAs, Intermediates: intermediates})
		return err
	}
	conn, err := (&tls.Dialer{NetDialer: &net.Dialer{Timeout: timeout}, Config: secure}).DialContext(ctx, "tcp", d.Proxy)
	if err != nil {
		return nil, err
	}
	return &gocql.DialedHost{Conn: conn, DisableCoalesce: true}, nil
}
