package scanapi

import (
	"cmp"
	"context"
	"net/http"

	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
	"github.com/cassandra-security-manager/csm/controller/platform/jobs/jobsapi"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/controller/platform/stored/storedapi"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func (s api) scanRoutes() {
	c := &storedapi.Collection[scan.Scan, Scan]{API: s.API, Store: s.scanner.Store, Kind: scan.Scans, Parent: storedapi.Tenant,
		Singular: "scan", Example: "office", Tag: "scans", View: s.view}
	c.Serve("List network scans", "Get a scan with its last runs")
	storedapi.Create(c, storedapi.Op{Summary: "Create a network scan"}, s.create)
	storedapi.Update(c, storedapi.Op{Summary: "Replace the settings of a scan", Description: "Its runs and results stay."}, s.update)
	storedapi.Delete(c, storedapi.Op{Summary: "Delete a scan with its results",
		Danger: &rest.Danger{Effects: []string{"certificates that only this scan found leave the inventory"}}},
		func(ctx context.Context, name string) error {
			return storedapi.Propose(ctx, s.scanner.Log, name, &clusterv1.DeleteScan{Name: name})
		})
	storedapi.Action(c, storedapi.Op{Verb: "run", Summary: "Run a scan as a job", Status: http.StatusAccepted},
		func(ctx context.Context, found scan.Scan, _ *storedapi.Write) (*rest.One[jobsapi.Job], error) {
			return jobsapi.One(s.scanner.Start(ctx, found))
		})
	storedapi.Action(c, storedapi.Op{Verb: "forget", ID: "forgetScanResults", Permission: "scan:delete",
		Summary: "Delete the results that runs no longer confirm",
		Danger:  &rest.Danger{Effects: []string{"certificates that only these ports served leave the inventory"}}},
		func(ctx context.Context, found scan.Scan, in *storedapi.WriteBody[ForgetScanResults]) (*struct{}, error) {
			return nil, s.scanner.Forget(ctx, rest.Actor(ctx), found, in.Body.Hosts)
		})
	storedapi.Part(c, "endpoints", storedapi.Op{Verb: "get", ID: "listScanEndpoints", Summary: "List the open ports that a scan found"},
		s.listEndpoints)
}

func (s api) view(ctx context.Context, found scan.Scan) (Scan, error) {
	runs, err := scan.Runs(ctx, s.scanner.Store, found.Name)
	return scanOf(found, runs), err
}

func (s api) create(ctx context.Context, name string, b NewScan) error {
	defined, err := b.parse(name)
	if err != nil {
		return err
	}
	return s.scanner.Create(ctx, rest.Actor(ctx), defined)
}

func (s api) update(ctx context.Context, old scan.Scan, b ScanSettings) error {
	defined, err := b.parse(old.Name)
	if err != nil {
		return err
	}
	return s.scanner.Update(ctx, rest.Actor(ctx), old, defined)
}

func (b ScanSettings) parse(name string) (scan.Scan, error) {
	timeout, badTimeout := rest.Span("timeout", b.Timeout)
	every, badEvery := rest.Span("every", b.Every)
	spec, err := scan.Spec{Rate: b.Rate, Timeout: timeout, Every: every, Deep: b.Deep}.With(b.Targets, b.Ports)
	return scan.Scan{Name: name, Tenant: resource.Segment(name, "tenants"), Owner: b.Owner, Spec: spec}, cmp.Or(badTimeout, badEvery, err)
}

func (s api) listEndpoints(ctx context.Context, found scan.Scan, in *storedapi.List) (*rest.PageOutput[ScanEndpoint], error) {
	if err := rest.PlainList(in.List, "endpoints"); err != nil {
		return nil, err
	}
	validator, err := scan.NewValidator(ctx, s.scanner.Store, found.Tenant, s.scanner.Clock.Now())
	if err != nil {
		return nil, err
	}
	each := func(e scan.Endpoint) ScanEndpoint {
		return endpointOf(found.Name, e, validator.Validate(ctx, e.Host, e.Chains()))
	}
	return rest.Paged(ctx, s.API, in.List, each, func(after string) (page []scan.Endpoint, next string, _ error) {
		for e, err := range found.Endpoints(ctx, s.scanner.Store, after) {
			switch {
			case err != nil:
				return nil, "", err
			case e.Gone:
			case len(page) == in.Size():
				return page, page[len(page)-1].Key(), nil
			default:
				page = append(page, e)
			}
		}
		return page, "", nil
	})
}
