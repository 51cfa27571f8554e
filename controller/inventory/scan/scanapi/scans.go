package scanapi

import (
	"cmp"
	"context"
	"net/http"

	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs/jobsapi"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// ScanPath is the path of a scan.
type ScanPath struct {
	rest.TenantPath
	Scan string `path:"scan" maxLength:"63" example:"office"`
}

func (p ScanPath) name() string { return scan.Name(p.Tenant, p.Scan) }

type (
	createRequest struct {
		rest.TenantPath
		rest.Created
		Body NewScan
	}
	getRequest struct {
		ScanPath
		rest.Read
	}
	changeRequest struct {
		ScanPath
		rest.Created
	}
	endpointsRequest struct {
		ScanPath
		rest.List
	}
)

const (
	scansPath = "/v1/tenants/{tenant}/scans"
	scanPath  = scansPath + "/{scan}"
)

func (s api) scanRoutes() {
	s.Kind("scans", func(ctx context.Context, name string) (any, error) { return s.read(ctx, name) })
	rest.Handle(s.API, s.Watchable(rest.Filtered(get("listScans", scansPath, "List network scans"))), "scan:list", s.list)
	rest.Handle(s.API, get("getScan", scanPath, "Get a scan with its last runs"), "scan:get",
		func(ctx context.Context, in *getRequest) (*rest.Body[Scan], error) {
			v, err := s.read(ctx, in.name())
			return &rest.Body[Scan]{Body: v}, err
		})
	rest.Handle(s.API, get("listScanEndpoints", scanPath+"/endpoints", "List the open ports that a scan found"), "scan:get",
		s.listEndpoints)

	op := operation("createScan", http.MethodPost, scansPath, "Create a network scan")
	op.DefaultStatus = http.StatusCreated
	rest.Handle(s.API, op, "scan:create", s.create)

	op = operation("runScan", http.MethodPost, scanPath+":run", "Run a scan as a job")
	op.DefaultStatus = http.StatusAccepted
	rest.Handle(s.API, op, scan.RunPermission, func(ctx context.Context, in *changeRequest) (*rest.One[jobsapi.Job], error) {
		found, err := scan.Get(ctx, s.scanner.Store, in.name())
		if err != nil {
			return nil, err
		}
		return jobsapi.One(s.scanner.Start(ctx, found))
	})

	op = operation("deleteScan", http.MethodDelete, scanPath, "Delete a scan with its results")
	rest.Handle(s.API, op, "scan:delete", func(ctx context.Context, in *changeRequest) (*struct{}, error) {
		_, err := s.scanner.Log.Propose(ctx, state.Proposal{Actor: rest.Actor(ctx), Tenant: in.Tenant,
			Command: &clusterv1.DeleteScan{Name: in.name()}})
		return nil, err
	})
	s.Dangerous(rest.Danger{Effects: []string{"certificates that only this scan found leave the inventory"}}, "deleteScan")
}

func (s api) read(ctx context.Context, name string) (Scan, error) {
	found, err := scan.Get(ctx, s.scanner.Store, name)
	if err != nil {
		return Scan{}, err
	}
	runs, err := scan.Runs(ctx, s.scanner.Store, name)
	return scanOf(found, runs), err
}

func (s api) list(ctx context.Context, in *tenantList) (*rest.PageOutput[Scan], error) {
	if err := rest.PlainList(in.List, "scans"); err != nil {
		return nil, err
	}
	all, err := scan.List(ctx, s.scanner.Store, in.Tenant)
	var readErr error
	page, err := rest.Listed(ctx, s.API, in.List, all, err, func(found scan.Scan) Scan {
		runs, err := scan.Runs(ctx, s.scanner.Store, found.Name)
		readErr = cmp.Or(readErr, err)
		return scanOf(found, runs)
	}, func(found scan.Scan) string { return found.Name })
	return page, cmp.Or(err, readErr)
}

func (s api) create(ctx context.Context, in *createRequest) (*rest.Body[Scan], error) {
	b := in.Body
	timeout, badTimeout := rest.Span("timeout", b.Timeout)
	every, badEvery := rest.Span("every", b.Every)
	spec, err := scan.Spec{Rate: b.Rate, Timeout: timeout, Every: every, Deep: b.Deep}.With(b.Targets, b.Ports)
	if err := cmp.Or(resource.CheckID("scan", b.ID), badTimeout, badEvery, err); err != nil {
		return nil, err
	}
	name := scan.Name(in.Tenant, b.ID)
	if err := s.scanner.Create(ctx, rest.Actor(ctx), scan.Scan{Name: name, Tenant: in.Tenant, Owner: b.Owner, Spec: spec}); err != nil {
		return nil, err
	}
	v, err := s.read(ctx, name)
	return &rest.Body[Scan]{Body: v}, err
}

func (s api) listEndpoints(ctx context.Context, in *endpointsRequest) (*rest.PageOutput[ScanEndpoint], error) {
	_, err := scan.Get(ctx, s.scanner.Store, in.name())
	if err := cmp.Or(err, rest.PlainList(in.List, "endpoints")); err != nil {
		return nil, err
	}
	each := func(e scan.Endpoint) ScanEndpoint { return endpointOf(in.name(), e) }
	return rest.Paged(ctx, s.API, in.List, each, func(after string) ([]scan.Endpoint, string, error) {
		page, err := scan.Endpoints(ctx, s.scanner.Store, in.name(), after, in.Size()+1)
		if len(page) <= in.Size() {
			return page, "", err
		}
		return page[:in.Size()], page[in.Size()-1].Key(), err
	})
}
