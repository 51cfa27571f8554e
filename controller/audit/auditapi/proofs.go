package auditapi

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/cassandra-security-manager/csm/controller/audit"
	"github.com/cassandra-security-manager/csm/controller/audit/auditfile"
	"github.com/cassandra-security-manager/csm/controller/platform/events"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// exportBytes is the size after which a response of an export ends with its current block.
const exportBytes = 1 << 20

// AuditLog is the state of the audit log and its newest signed checkpoint.
type AuditLog struct {
	Size       uint64           `json:"size" doc:"number of events"`
	Checkpoint *AuditCheckpoint `json:"checkpoint,omitempty" doc:"the newest that a majority of the voters has signed"`
	Keys       []AuditKey       `json:"keys" doc:"all keys that ever signed a checkpoint"`
}

// AuditCheckpoint commits to the first events of the log.
type AuditCheckpoint struct {
	Size    uint64    `json:"size" doc:"number of events that it covers"`
	Time    time.Time `json:"time"`
	Signers []string  `json:"signers" doc:"names of the controllers"`
	Note    string    `json:"note" doc:"the signed note (c2sp.org/tlog-checkpoint); keep it outside CSM"`
}

// AuditKey is a controller's key for checkpoints.
type AuditKey struct {
	Controller string    `json:"controller"`
	Key        string    `json:"key" doc:"verifier key of signed notes, Ed25519"`
	CreateTime time.Time `json:"createTime"`
}

// AuditProof is an inclusion or consistency proof of RFC 6962.
type AuditProof struct {
	Hashes []string `json:"hashes" doc:"in base64, from the leaves to the root"`
	Record string   `json:"record,omitempty" doc:"of an inclusion proof: the event as a line of an export"`
}

func proofOf(hashes []tlog.Hash) *rest.Body[AuditProof] {
	out := AuditProof{Hashes: []string{}}
	for _, h := range hashes {
		out.Hashes = append(out.Hashes, h.String())
	}
	return &rest.Body[AuditProof]{Body: out}
}

func (s *api) proofRoutes() {
	// One tree covers all tenants, so a role in any of them may read its hashes.
	get := func(id, path, summary string) huma.Operation {
		return rest.Filtered(huma.Operation{OperationID: id, Method: http.MethodGet, Path: "/v1/system/" + path, Tags: tags,
			Summary: summary})
	}
	rest.Handle(s.API, get("getAuditLog", "auditCheckpoints:latest",
		"Get the newest signed checkpoint and the keys of the controllers"),
		"auditCheckpoint:list", s.latest)
	rest.Handle(s.API, get("proveAuditInclusion", "auditCheckpoints:proveInclusion",
		"Prove that a checkpoint covers an event"),
		"auditCheckpoint:list", s.proveInclusion)
	rest.Handle(s.API, get("proveAuditConsistency", "auditCheckpoints:proveConsistency",
		"Prove that a checkpoint extends an earlier one"),
		"auditCheckpoint:list", s.proveConsistency)
	export := get("exportAuditEntries", "auditEntries:export", "Get audit events as the tree hashes them, oldest first")
	export.Description = "One line of JSON for each position, about a megabyte at a time. Ask again from the position " +
		"after the last " +
		"line. An event that you may not see has only its hash."
	export.Responses = map[string]*huma.Response{"200": {Description: "lines of an export",
		Content: map[string]*huma.MediaType{exportType: {Schema: &huma.Schema{Type: huma.TypeString}}}}}
	rest.Handle(s.API, export, "auditEntry:export", s.export)
}

func (s *api) latest(ctx context.Context, _ *struct{ rest.Read }) (*rest.Body[AuditLog], error) {
	if _, err := rest.ReachOf(ctx, "auditCheckpoint:list"); err != nil {
		return nil, err
	}
	out := AuditLog{Keys: []AuditKey{}}
	err := s.env.Store.View(ctx, func(ctx context.Context, q state.Querier) error {
		p, err := audit.ReadProgress(ctx, q)
		if err != nil {
			return err
		}
		out.Size = p.Next
		signed, err := audit.SignedCheckpoints(ctx, q, 1)
		if err != nil {
			return err
		}
		for _, c := range signed {
			out.Checkpoint = &AuditCheckpoint{Size: c.Size, Time: c.Time, Signers: c.Signers(), Note: c.Note()}
		}
		keys, err := audit.Keys(ctx, q)
		for _, k := range keys {
			controller, _, _ := strings.Cut(k.Verifier, "+")
			out.Keys = append(out.Keys, AuditKey{Controller: controller, Key: k.Verifier, CreateTime: k.Time})
		}
		return err
	})
	return &rest.Body[AuditLog]{Body: out}, err
}

func (s *api) proveInclusion(ctx context.Context, in *struct {
	rest.Read
	Seq  uint64 `query:"seq" required:"true" example:"815" doc:"position of the event"`
	Size uint64 `query:"size" required:"true" example:"1024" doc:"size of the checkpoint"`
}) (*rest.Body[AuditProof], error) {
	if _, err := rest.ReachOf(ctx, "auditCheckpoint:list"); err != nil {
		return nil, err
	}
	reach, err := rest.ReachOf(ctx, "auditEntry:list")
	if err != nil {
		return nil, err
	}
	proof, err := s.log.ProveInclusion(ctx, in.Seq, in.Size)
	if err != nil {
		return nil, err
	}
	records, err := s.log.Records(ctx, in.Seq, in.Seq+1)
	if err != nil {
		return nil, err
	}
	out := proofOf(proof)
	out.Body.Record = string(shown(records[0], reach, "").AppendLine(nil))
	return out, nil
}

func (s *api) proveConsistency(ctx context.Context, in *struct {
	rest.Read
	From uint64 `query:"from" required:"true" example:"815" doc:"size of the earlier checkpoint"`
	To   uint64 `query:"to" required:"true" example:"1024" doc:"size of the later checkpoint"`
}) (*rest.Body[AuditProof], error) {
	if _, err := rest.ReachOf(ctx, "auditCheckpoint:list"); err != nil {
		return nil, err
	}
	proof, err := s.log.ProveConsistency(ctx, in.From, in.To)
	return proofOf(proof), err
}

// shown withholds the event of a record unless it lies within reach and, if a tenant is given, belongs to that tenant.
func shown(r auditfile.Record, reach rest.Reach, tenant string) auditfile.Record {
	if reach.Everything() && tenant == "" {
		return r
	}
	if e, err := r.Event(); err != nil || !visibleIn(reach)(e) || tenant != "" && e.Tenant != tenant {
		return r.Withheld()
	}
	return r
}

const exportType = "application/x-ndjson"

type exportOutput struct {
	ContentType string `header:"Content-Type"`
	Body        []byte
}

func (s *api) export(ctx context.Context, in *struct {
	rest.Read
	From   uint64 `query:"from" doc:"first position"`
	To     uint64 `query:"to" required:"true" minimum:"1" example:"1024" doc:"position after the last: the size of the checkpoint"`
	Tenant string `query:"tenant" maxLength:"63" doc:"withhold the events of all other tenants and of the system"`
}) (*exportOutput, error) {
	reach, err := rest.ReachOf(ctx, "auditEntry:export")
	if err != nil {
		return nil, err
	}
	exported := audit.Exported.On(events.Name)
	if in.Tenant != "" {
		if !reach.Touches(resource.Tenant(in.Tenant)) {
			return nil, rest.Refusal(ctx, "auditEntry:export", resource.Tenant(in.Tenant))
		}
		if err := s.Exists(ctx, in.Tenant, nil); err != nil {
			return nil, err
		}
		exported.Tenant = in.Tenant
	}
	out := &exportOutput{ContentType: exportType}
	next := in.From
	for next == in.From || next < in.To && len(out.Body) < exportBytes {
		records, err := s.log.Records(ctx, next, in.To)
		if err != nil {
			return nil, err
		}
		for _, r := range records {
			out.Body = shown(r, reach, in.Tenant).AppendLine(out.Body)
		}
		next += uint64(len(records))
	}
	s.env.Events.Record(ctx, exported.With("from", strconv.FormatUint(in.From, 10)).With("events", strconv.FormatUint(next-in.From, 10)))
	return out, nil
}
