package archiveapi

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/ledger/archive"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ArchiveSegment is one encrypted file of the archive.
type ArchiveSegment struct {
	Name       string    `json:"name" example:"system/archiveSegments/5f1c0e5a99d0b3c78c1f0e5a99d0b3c7"`
	State      string    `json:"state" enum:"stored,shredded" example:"stored" doc:"shredded: its key was destroyed"`
	Kind       string    `json:"kind" enum:"certificates,audit,audit-hashes" example:"certificates"`
	Tenant     string    `json:"tenant,omitempty" example:"acme" doc:"empty for records of the system"`
	Place      string    `json:"place" enum:"controllers,cassandra" example:"controllers" doc:"where the file is"`
	Records    int       `json:"records" example:"500" doc:"a record of audit-hashes covers 256 events"`
	Size       int64     `json:"size" example:"2031616" doc:"bytes"`
	OldestTime time.Time `json:"oldestTime" doc:"earliest expiry of a certificate, or time of an event"`
	NewestTime time.Time `json:"newestTime" doc:"latest one; the retention period of the segment counts from it"`
	CreateTime time.Time `json:"createTime"`
}

func segmentOf(s archive.Segment) ArchiveSegment {
	v := ArchiveSegment{Name: s.Name(), State: "stored", Kind: string(s.Kind), Tenant: s.Tenant, Records: s.Records, Size: s.Size,
		OldestTime: s.Oldest, NewestTime: s.Newest, CreateTime: s.CreateTime, Place: "controllers"}
	if s.InLedger {
		v.Place = "cassandra"
	}
	if s.Shredded {
		v.State = "shredded"
	}
	return v
}

var kinds = []archive.Kind{archive.Certificates, archive.AuditEvents, archive.AuditHashes}

type abandonRequest struct {
	Segment string `path:"segment" maxLength:"32" example:"5f1c0e5a99d0b3c78c1f0e5a99d0b3c7"`
	rest.Created
}

func (s api) segmentRoutes() {
	s.Kind("archiveSegments", func(ctx context.Context, name string) (any, error) {
		segment, err := s.archive.Get(ctx, resource.Last(name))
		return segmentOf(segment), err
	})
	const base = "/v1/" + archive.Catalog
	op := s.Watchable(operation("listArchiveSegments", http.MethodGet, base, "List the archive's segments; filter by kind or tenant"))
	rest.Handle(s.API, op, "archiveSegment:list", s.listSegments)
	op = operation("abandonArchiveSegment", http.MethodPost, base+"/{segment}:abandon", "Give up a segment of which no copy is left")
	rest.Handle(s.API, op, "archiveSegment:abandon", func(ctx context.Context, in *abandonRequest) (*struct{}, error) {
		return nil, s.archive.Abandon(ctx, in.Segment, s.controllers(), rest.Actor(ctx))
	})
	s.Dangerous(rest.Danger{Grave: true, Describe: s.describeAbandon}, "abandonArchiveSegment")
}

func (s api) listSegments(ctx context.Context, in *systemList) (*rest.PageOutput[ArchiveSegment], error) {
	if in.OrderBy != "" && in.OrderBy != "name" {
		return nil, fault.New(fault.Invalid, "bad-order", "segments are listed by name").Do("leave orderBy out")
	}
	query := archive.Query{Shredded: true}
	err := rest.ApplyFilter(in.Filter, "tenant=, kind= (certificates, audit or audit-hashes)", func(t rest.Term) (bool, error) {
		if t.Field == "tenant" {
			query.Tenant = &t.Value
			return t.Op == "=", nil
		}
		query.Kind = archive.Kind(t.Value)
		return t.Field == "kind" && t.Op == "=" && slices.Contains(kinds, query.Kind), nil
	})
	if err != nil {
		return nil, err
	}
	all, err := s.archive.List(ctx, query)
	return rest.Listed(ctx, s.API, in.List, all, err, segmentOf, archive.Segment.Name)
}

func (s api) describeAbandon(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	segment, err := s.archive.Get(ctx, resource.Last(c.Name))
	p.Add("%d records of kind %s, from %s to %s, are given up; this cannot be undone", segment.Records, segment.Kind,
		segment.Oldest.Format(time.DateOnly), segment.Newest.Format(time.DateOnly))
	if segment.Kind == archive.AuditHashes {
		p.Add("the audit log can then no longer be exported from its beginning, and the events of that time cannot be proved")
	}
	return err
}
