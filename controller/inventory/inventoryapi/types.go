package inventoryapi

import (
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// InventoryItem is one certificate, with the places where it is used.
type InventoryItem struct {
	Name string `json:"name" example:"tenants/default/inventory/9f2c01ab"`
	certificate.Description
	Status      string   `json:"status" enum:"managed,issued,unmanaged" doc:"CSM renews it, only issued it, or did neither"`
	Certificate string   `json:"certificate,omitempty" doc:"its name in the ledger, if CSM issued it"`
	Revoked     bool     `json:"revoked,omitempty" doc:"known only if CSM issued it"`
	Cluster     string   `json:"cluster,omitempty" example:"tenants/default/clusters/prod-eu" doc:"the cluster that it was issued for"`
	Application string   `json:"application,omitempty" doc:"the application that has its names"`
	Owners      []string `json:"owners,omitempty" doc:"of the application, or else of the scans that saw it"`

	Since    time.Time      `json:"since" doc:"when CSM issued it or first saw it"`
	UseCount int            `json:"useCount" example:"3"`
	Uses     []InventoryUse `json:"uses" doc:"a list shows the first 20"`
	PEM      string         `json:"pem,omitempty" doc:"not in lists"`
	Missing  string         `json:"missing,omitempty" doc:"what is not known of it, and why"`
}

// InventoryUse is one place where a certificate is.
type InventoryUse struct {
	Source   string             `json:"source" enum:"store,file,import,network"`
	Resource string             `json:"resource" example:"tenants/default/scans/office" doc:"the node, import or scan"`
	Location string             `json:"location" example:"10.2.0.7:9042" doc:"a store, a path, or an address and port"`
	Entry    string             `json:"entry,omitempty" doc:"the alias in a keystore, or the host that the scan lists"`
	HasKey   bool               `json:"hasKey" doc:"false for trust anchors, and for the CAs in a chain"`
	Since    time.Time          `json:"since"`
	SeenTime time.Time          `json:"seenTime,omitzero" doc:"when a scan last saw it"`
	Endpoint *InventoryEndpoint `json:"endpoint,omitempty"`
}

// InventoryEndpoint describes the port on which a scan saw a certificate.
type InventoryEndpoint probe.Result

// usesInList keeps a page small when a CA is in every node's truststore.
const usesInList = 20

func itemOf(i inventory.Item, maxUses int) InventoryItem {
	v := InventoryItem{Name: i.Name(), Description: certificate.Describe(i.Certificate), Status: string(i.Status),
		Revoked: i.Revoked, Cluster: i.Cluster, Application: i.Application, Owners: i.Owners,
		Since: i.IssueTime, UseCount: len(i.Uses), Uses: []InventoryUse{}}
	if i.Outline != nil {
		v.SHA256, v.KeyAlgorithm, v.Missing = i.SHA256, i.Outline.Algorithm, inventory.BodyMissing
	}
	if i.Status != inventory.Unmanaged {
		v.Certificate = resource.Certificate(i.Tenant, i.SHA256)
	}
	for _, u := range i.Uses {
		if v.Since.IsZero() || u.Since.Before(v.Since) {
			v.Since = u.Since
		}
		if len(v.Uses) < maxUses {
			v.Uses = append(v.Uses, InventoryUse{string(u.Source), u.Resource, u.Location, u.Entry, u.HasKey, u.Since, u.SeenTime,
				(*InventoryEndpoint)(u.Endpoint)})
		}
	}
	return v
}

// ExpiryCalendar counts the certificates that expire on each day of a month.
type ExpiryCalendar struct {
	Month string      `json:"month" example:"2027-01"`
	Days  []ExpiryDay `json:"days" doc:"only days on which a certificate expires"`

	Unreachable []string `json:"unreachable,omitempty" doc:"tenants whose application certificates are not counted, because they are readable only in their regions"`
}

// ExpiryDay counts the certificates that expire on one day, in UTC, by status.
type ExpiryDay struct {
	Date      string `json:"date" example:"2027-01-14"`
	Managed   int    `json:"managed"`
	Issued    int    `json:"issued"`
	Unmanaged int    `json:"unmanaged"`
}
