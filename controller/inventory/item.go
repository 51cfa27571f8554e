// Package inventory joins the certificates that CSM issued, that agents found in files and that scans saw on the network.
//
// It owns no state. It reads the tables of the ledger, the fleet and the scans in short transactions, so a reader
// needs constant memory and may miss a change that happens while it reads.
package inventory

import (
	"crypto/x509"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Status says what CSM does for a certificate.
type Status string

// The values of Status.
const (
	// Managed certificates belong to nodes, CAs or CSM's own identities.
	Managed Status = "managed"
	// Issued certificates come from CSM, but their holders install and renew them.
	Issued Status = "issued"
	// Unmanaged certificates are not in the tenant's ledger.
	Unmanaged Status = "unmanaged"
)

// Source says how CSM knows of a Use.
type Source string

// The values of Source.
const (
	// Store is a node's store that CSM manages.
	Store Source = "store"
	// File is a file that an agent found.
	File Source = "file"
	// Import is an entry of `csm certificate import`.
	Import Source = "import"
	// Network is an open port that a scan found.
	Network Source = "network"
)

// Item is one certificate of one tenant, with every place where it is used.
type Item struct {
	// Tenant is an ID. SHA256 is the fingerprint in hex.
	Tenant, SHA256 string
	// Certificate is never nil.
	Certificate *x509.Certificate
	// Outline is set if the certificate's body is lost or out of reach. Certificate then holds only what the state knows.
	Outline *ledger.Outline
	Status  Status

	// Issuer, Cluster and Node are full names from the ledger. These fields are empty for an Unmanaged item.
	Issuer, Cluster, Node, Template string
	IssueTime                       time.Time
	Revoked                         bool
	// KeySince is the start of the tenant's first certificate for the same key. It needs Query.KeyAges, and is zero if unknown.
	KeySince time.Time
	// Sealed is ledger.Certificate.Sealed: the subject and the names must not go into a command.
	Sealed bool

	// Application is the full name of the application that has the certificate's names, if any. Owners are its owners,
	// or else those of the scans that saw the certificate.
	Application string
	Owners      []string

	// Uses is empty for a certificate that CSM issued and has not seen anywhere.
	Uses []Use
}

// BodyMissing tells users what an item with an Outline lacks.
const BodyMissing = "the public key, signature and extensions, because the ledger's ring has lost the certificate or is down"

// Name returns the item's full name.
func (i Item) Name() string { return resource.Tenant(i.Tenant) + "/inventory/" + i.SHA256 }

// Idle reports whether the item is a node's certificate that is in no store or file, usually because it was renewed.
func (i Item) Idle() bool { return i.Node != "" && len(i.Uses) == 0 }

// Use is one place where a certificate is.
type Use struct {
	Source Source
	// Resource is the full name of the node, the import or the scan.
	Resource string
	// Location is the name of the store, the path of the file, or the address and port.
	Location string
	// Entry is the alias in a keystore, or the DNS name or address that the scan lists.
	Entry string
	// HasKey says that the private key is there too. It is false for trust anchors and for the CAs in a served chain.
	HasKey bool
	// Mode holds the permission bits of a File.
	Mode uint32
	// Since is when CSM first knew of this use. SeenTime is when a scan last confirmed a Network use.
	Since, SeenTime time.Time
	// Endpoint describes the port of a Network use.
	Endpoint *probe.Result
	// Missed says why the scan's last run could not confirm a Network use.
	Missed string
}
