// Package bundlefile writes the zip file of a Secure Connect Bundle, in the form that the Java, Python, Node and Go
// drivers of Apache Cassandra read. Controllers and csm both use it, because the private key may be on either side.
package bundlefile

import (
	"archive/zip"
	"bytes"
	"cmp"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// Contents is what a bundle says. The private key is added with AddKey.
type Contents struct {
	// Title names the bundle and its version for people.
	Title                  string
	CreateTime, ExpireTime time.Time
	// Chain starts with the leaf. Anchors are the CAs that the nodes' certificates chain to.
	Chain, Anchors []*x509.Certificate
	// Host and Port are those of a gateway's metadata service. Host is empty if the cluster has no gateway.
	Host string
	Port int
	// Nodes are the contact points of direct connections. There is at least one.
	Nodes                []Address
	Keyspace, Datacenter string
	// ClusterName is cluster_name of cassandra.yaml.
	ClusterName string
	// Username and Password are empty if the ring asks for no login.
	Username, Password string
	// JMXUsername and JMXPassword are empty unless JMX has a login and the application needs it, as Medusa and Reaper do.
	JMXUsername, JMXPassword string
}

// Address is the CQL port of a node.
type Address struct{ Host, Port string }

func (a Address) String() string { return net.JoinHostPort(a.Host, a.Port) }

// Host returns one of the names of a node's certificate, and prefers the addresses on which the node serves clients.
func Host(names []string, addresses ...string) string {
	for _, address := range addresses {
		if ip, err := netip.ParseAddr(address); err == nil {
			address = ip.String()
		}
		if slices.Contains(names, address) {
			return address
		}
	}
	return cmp.Or(names...)
}

// Config is the file config.json.
type Config struct {
	Host               string `json:"host,omitempty"`
	Port               int    `json:"port,omitempty"`
	Keyspace           string `json:"keyspace,omitempty"`
	LocalDC            string `json:"localDC"`
	Username           string `json:"username,omitempty"`
	Password           string `json:"password,omitempty"`
	JMXUsername        string `json:"jmxUsername,omitempty"`
	JMXPassword        string `json:"jmxPassword,omitempty"`
	KeyStorePassword   string `json:"keyStorePassword"`
	TrustStorePassword string `json:"trustStorePassword"`
	PFXPassword        string `json:"pfxCertPassword"`
}

// FileName returns the usual name of the file of the bundle with this ID.
func FileName(id string) string { return "secure-connect-" + id + ".zip" }

// Encode returns the zip file without the private key.
func Encode(c Contents) ([]byte, error) {
	storePassword := rand.Text()
	config, err := json.MarshalIndent(Config{Host: c.Host, Port: c.Port, Keyspace: c.Keyspace, LocalDC: c.Datacenter,
		Username: c.Username, Password: c.Password, JMXUsername: c.JMXUsername, JMXPassword: c.JMXPassword,
		KeyStorePassword: storePassword, TrustStorePassword: storePassword, PFXPassword: storePassword}, "", "  ")
	if err != nil {
		return nil, err
	}
	truststore, err := keystore.EncodeTrustStore(keystore.JKS, c.Anchors, []byte(storePassword))
	if err != nil {
		return nil, err
	}

	files, err := c.settings(storePassword)
	if err != nil {
		return nil, err
	}
	files["config.json"], files["trustStore.jks"] = append(config, '\n'), truststore
	files["ca.crt"], files["cert"] = certificate.EncodePEM(c.Anchors...), certificate.EncodePEM(c.Chain...)
	return Pack(c.CreateTime, files)
}

// AddKey returns a file from Encode with the private key of its certificate.
func AddKey(archive []byte, key crypto.Signer) ([]byte, error) {
	files, modified, err := Unpack(archive)
	if err != nil {
		return nil, fmt.Errorf("read the bundle: %w", err)
	}
	if files["key"], err = certificate.EncodeKeyPEM(key); err != nil {
		return nil, err
	}
	if err := buildKeyStores(files); err != nil {
		return nil, err
	}
	return Pack(modified, files)
}

// BundleOf returns the tenant and the ID of the bundle that a certificate's identity names.
func BundleOf(leaf *x509.Certificate) (tenant, id string, ok bool) {
	for _, u := range leaf.URIs {
		if parts := strings.Split(u.Path, "/"); strings.HasSuffix(u.Host, ".csm") && len(parts) == 5 && parts[1] == "bundle" {
			return parts[2], parts[3], true
		}
	}
	return "", "", false
}

// Pack returns files as a zip file.
func Pack(modified time.Time, files map[string][]byte) ([]byte, error) {
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		header := &zip.FileHeader{Name: name, Method: zip.Deflate, Modified: modified}
		header.SetMode(0o600)
		w, err := archive.CreateHeader(header)
		if err == nil {
			_, err = w.Write(files[name])
		}
		if err != nil {
			return nil, err
		}
	}
	err := archive.Close()
	return out.Bytes(), err
}

// maxFiles and keystore.MaxSize bound what Unpack reads.
const maxFiles = 32

// Unpack returns the files of a zip file by name.
func Unpack(archive []byte) (files map[string][]byte, modified time.Time, err error) {
	r, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		return nil, modified, err
	}
	files = map[string][]byte{}
	for i, f := range r.File {
		if i == maxFiles || f.UncompressedSize64 > keystore.MaxSize {
			return nil, modified, errors.New("it is too large")
		}
		if files[f.Name], err = fs.ReadFile(r, f.Name); err != nil {
			return nil, modified, err
		}
		modified = f.Modified
	}
	return files, modified, nil
}
