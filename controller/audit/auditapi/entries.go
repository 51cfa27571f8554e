package auditapi

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/partial"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// AuditEntry is one event of the audit log.
type AuditEntry struct {
	Name     string    `json:"name" example:"system/auditEntries/4711"`
	Seq      *uint64   `json:"seq,omitempty" example:"815" doc:"position in the log, for proofs"`
	ID       string    `json:"id" doc:"unique, also across restores"`
	Revision uint64    `json:"revision" doc:"raft index of the command that recorded it"`
	Time     time.Time `json:"time"`

	Action   string `json:"action" example:"cluster.create" doc:"type of the event; see /v1/system/auditActions"`
	Severity string `json:"severity" enum:"info,low,medium,high,critical"`
	Security bool   `json:"security,omitempty" doc:"of interest to a security team"`
	Result   string `json:"result" enum:"ok,denied,refused,failed"`
	Message  string `json:"message,omitempty"`
	Count    int    `json:"count,omitempty" doc:"number of events that this one summarises"`

	Actor         string `json:"actor" example:"user:alice"`
	OnBehalfOf    string `json:"onBehalfOf,omitempty" doc:"the user of an API key, the node of an agent, or the application of an ACME account"`
	Source        string `json:"source,omitempty" example:"192.0.2.7" doc:"IP address of the caller"`
	Reason        string `json:"reason,omitempty" doc:"what the caller gave as the reason"`
	CorrelationID string `json:"correlationId,omitempty"`
	Command       string `json:"command" doc:"raft command that made the change; empty if there was none"`

	Tenant   string            `json:"tenant,omitempty"`
	Resource string            `json:"resource,omitempty" example:"tenants/default/clusters/prod-eu"`
	Related  []string          `json:"related,omitempty" doc:"more resources whose history includes the event"`
	Touched  []AuditChange     `json:"touched"`
	Items    []string          `json:"items,omitempty" doc:"short fingerprint, serial number and subject of each revoked certificate"`
	Details  map[string]string `json:"details,omitempty"`
	Before   map[string]string `json:"before,omitempty" doc:"changed values as they were"`
	After    map[string]string `json:"after,omitempty" doc:"changed values as they became"`
	Sealed   bool              `json:"sealed,omitempty" doc:"its reason, message or values are left out, because its tenant's key is in other regions or shredded"`

	Refused       string `json:"refused,omitempty" doc:"why the result is not ok; empty when it is"`
	RefusedReason string `json:"refusedReason,omitempty" example:"not-allowed" doc:"the same as a stable word"`
}

// AuditChange is one resource that a command touched.
type AuditChange struct {
	Type string `json:"type"`
	Name string `json:"name"`
}

func entryOf(e events.Event) AuditEntry {
	out := AuditEntry{Name: fmt.Sprintf("%s/%d", events.Name, e.Revision), ID: e.ID, Revision: e.Revision, Time: e.Time,
		Action: e.Type, Severity: e.Severity.String(), Security: e.Security, Result: string(e.Result), Message: e.Message, Count: e.Count,
		Actor: e.Actor, Source: e.Source, Reason: e.Reason, CorrelationID: e.Correlation, Command: e.Command,
		Tenant: e.Tenant, Resource: e.Resource, Related: e.Related, Touched: []AuditChange{},
		OnBehalfOf: e.OnBehalfOf, Items: e.Items, Details: e.Details, Before: e.Before, After: e.After, Sealed: len(e.Sealed) > 0}
	if e.Part > 0 {
		out.Name += fmt.Sprintf("-%d", e.Part)
	}
	out.Seq = &e.Seq
	for _, line := range e.Touched {
		verb, name, _ := strings.Cut(line, " ")
		out.Touched = append(out.Touched, AuditChange{Type: verb, Name: name})
	}
	if e.Result != events.OK {
		out.Refused, out.RefusedReason = cmp.Or(e.Message, e.Code, string(e.Result)), e.Code
	}
	return out
}

// AuditAction is a type of audit event.
type AuditAction struct {
	Name        string `json:"name" example:"key.export"`
	Severity    string `json:"severity" enum:"info,low,medium,high,critical" doc:"the usual one; an event may have a worse one"`
	Security    bool   `json:"security"`
	Description string `json:"description"`
}

// AuditCustody is the history of one key or certificate.
type AuditCustody struct {
	Name         string               `json:"name"`
	Certificates []CustodyCertificate `json:"certificates" doc:"the certificate itself, or the certificates of the key"`
	Entries      []AuditEntry         `json:"entries" doc:"oldest first"`
	Truncated    bool                 `json:"truncated,omitempty" doc:"there are more entries; search the log for them"`
}

// CustodyCertificate is a certificate as it is now.
type CustodyCertificate struct {
	Name      string    `json:"name"`
	Subject   string    `json:"subject"`
	Serial    string    `json:"serial"`
	Issuer    string    `json:"issuer"`
	KeySHA256 string    `json:"keySha256"`
	State     string    `json:"state"`
	NotAfter  time.Time `json:"notAfter"`
}

func (s *api) entryRoutes() {
	list := func(id, path, summary string) huma.Operation {
		return rest.Filtered(huma.Operation{OperationID: id, Method: http.MethodGet, Path: path, Tags: tags, Summary: summary,
			Description: "Filter fields: " + filterFields + ". A page may be short or empty although more follow."})
	}
	rest.Handle(s.API, list("listAuditEntries", "/v1/system/auditEntries",
		"List the audit entries that you may see, newest first"),
		"auditEntry:list", func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[AuditEntry], error) {
			return s.list(ctx, in.List, "")
		})
	rest.Handle(s.API, list("listTenantAuditEntries", "/v1/tenants/{tenant}/auditEntries",
		"List a tenant's audit entries, newest first"),
		"auditEntry:list", func(ctx context.Context, in *struct {
			rest.TenantPath
			rest.List
		}) (*rest.PageOutput[AuditEntry], error) {
			return s.list(ctx, in.List, in.Tenant)
		})
	rest.Handle(s.API, rest.Filtered(huma.Operation{OperationID: "getCustody", Method: http.MethodGet,
		Path: "/v1/system/auditEntries:custody",
		Tags: tags, Summary: "Get the chain of custody of a key or certificate"}), "auditEntry:list", s.custody)
	rest.Handle(s.API, rest.Filtered(huma.Operation{OperationID: "getTenantCustody", Method: http.MethodGet,
		Path: "/v1/tenants/{tenant}/auditEntries:custody", Tags: tags, Summary: "Get the chain of custody of a tenant's key or certificate",
		Description: "For a tenant that is bound to regions, a controller there answers."}), "auditEntry:list",
		func(ctx context.Context, in *struct {
			rest.TenantPath
			CustodyQuery
		}) (*rest.Body[AuditCustody], error) {
			if events.TenantOf(in.Name) != in.Tenant {
				return nil, fault.New(fault.Invalid, "wrong-tenant", "%.200q is not in tenant %s", in.Name, in.Tenant).
					Do("use the path of its tenant")
			}
			return s.custody(ctx, &in.CustodyQuery)
		})
	rest.Handle(s.API, huma.Operation{OperationID: "listAuditActions", Method: http.MethodGet, Path: "/v1/system/auditActions",
		Tags: tags, Summary: "List the types of audit events"}, rest.Authenticated,
		func(ctx context.Context, in *struct{ rest.List }) (*rest.PageOutput[AuditAction], error) {
			return rest.Paged(ctx, s.API, in.List, func(t events.Type) AuditAction {
				return AuditAction{Name: t.Name, Severity: t.Severity.String(), Security: t.Security, Description: t.Doc}
			}, func(token string) ([]events.Type, string, error) {
				page, next := rest.SlicePage(s.EventTypes(), func(t events.Type) string { return t.Name }, in.Size(), token)
				return page, next, rest.PlainList(in.List, "audit actions")
			})
		})
}

// visibleIn returns whether an event lies within reach. An event without a tenant needs a system-wide role, whatever
// its resource is.
func visibleIn(reach rest.Reach) func(events.Event) bool {
	return func(e events.Event) bool {
		return reach.Everything() || e.Tenant != "" && (reach.Covers(resource.Tenant(e.Tenant)) || reach.Covers(e.Resource))
	}
}

func (s *api) list(ctx context.Context, l rest.List, tenant string) (*rest.PageOutput[AuditEntry], error) {
	reach, err := rest.ReachOf(ctx, "auditEntry:list")
	if err != nil {
		return nil, err
	}
	f, err := parseFilter(l, tenant, s.Clock.Now())
	if err != nil {
		return nil, err
	}
	if f.Tenant != "" && !reach.Touches(resource.Tenant(f.Tenant)) {
		return nil, rest.Refusal(ctx, "auditEntry:list", resource.Tenant(f.Tenant))
	}
	if f.Tenant == "" && len(reach) == 1 {
		f.Tenant = events.TenantOf(reach[0]) // lets the index skip the events of other tenants
	}
	if f, err = s.log.Resolve(ctx, f, s.isCollection); err != nil {
		return nil, err
	}
	visible := visibleIn(reach)
	ctx = partial.AllowAcross(ctx, tenant)
	return rest.Paged(ctx, s.API, l, entryOf, func(token string) ([]events.Event, string, error) {
		query := audit.Query{Filter: f, Limit: l.Size(), Token: token, Visible: func(e events.Event) bool {
			return visible(e) && (tenant == "" || e.Tenant != "")
		}}
		found, next, err := s.log.Search(ctx, query)
		if err == nil && token == "" && len(found) == 0 {
			s.warnOfUnknownNames(ctx, query)
		}
		return found, next, err
	})
}

// CustodyQuery names what a chain of custody is about.
type CustodyQuery struct {
	rest.Read
	Name string `query:"name" required:"true" minLength:"1" maxLength:"512" doc:"full name of a certificate, a key or an issuer"`
}

func (s *api) custody(ctx context.Context, in *CustodyQuery) (*rest.Body[AuditCustody], error) {
	if err := rest.Authorize(ctx, "auditEntry:list", in.Name); err != nil {
		return nil, err
	}
	reach, err := rest.ReachOf(ctx, "auditEntry:list")
	if err != nil {
		return nil, err
	}
	c, err := s.log.Custody(ctx, s.ledger, strings.TrimRight(in.Name, "/"))
	if err != nil {
		return nil, err
	}
	out := AuditCustody{Name: in.Name, Certificates: []CustodyCertificate{}, Entries: []AuditEntry{}, Truncated: c.Truncated}
	for _, x := range c.Certificates {
		out.Certificates = append(out.Certificates, CustodyCertificate{Name: x.Name, Subject: x.Subject, Serial: x.Serial,
			Issuer: x.Issuer, KeySHA256: x.KeySHA256, State: string(x.State), NotAfter: x.NotAfter})
	}
	for _, e := range c.Events {
		if visibleIn(reach)(e) {
			out.Entries = append(out.Entries, entryOf(e))
		}
	}
	return &rest.Body[AuditCustody]{Body: out}, nil
}
