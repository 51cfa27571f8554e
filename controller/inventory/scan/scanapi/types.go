package scanapi

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"time"

	"github.com/cassandra-security-manager/csm/controller/inventory/scan"
	"github.com/cassandra-security-manager/csm/controller/inventory/served"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
)

// ScanSettings says what a scan examines, and how.
type ScanSettings struct {
	Targets []string `json:"targets" maxItems:"10000" example:"[\"10.2.0.0/24\"]" doc:"ranges, hosts, HOST:PORT, URLs, NAME@ADDRESS"`
	Ports   []string `json:"ports,omitempty" maxItems:"64" doc:"like 443, 8440-8449 or 19042/cql; default: those of HTTPS and Cassandra"`
	Rate    int      `json:"rate,omitempty" minimum:"0" maximum:"1000000" example:"50" doc:"connections per second; default 50"`
	Timeout string   `json:"timeout,omitempty" maxLength:"32" example:"5s" doc:"for each connection; default 5s"`
	Every   string   `json:"every,omitempty" maxLength:"32" example:"24h" doc:"time between two runs; default: no schedule"`
	Deep    bool     `json:"deep,omitempty" doc:"list all versions, suites and certificates, with up to 128 connections to an open port"`
	Owner   string   `json:"owner,omitempty" maxLength:"128" example:"group:dba" doc:"owns the certificates that no application claims"`
}

// NewScan is a request to create a scan.
type NewScan struct {
	ID string `json:"id" maxLength:"63" example:"office"`
	ScanSettings
}

// Scan is a set of hosts and ports to search for certificates.
type Scan struct {
	Name string `json:"name" example:"tenants/default/scans/office"`
	ScanSettings
	Hosts       int       `json:"hosts" example:"256" doc:"addresses and names in the targets"`
	Runs        []ScanRun `json:"runs" doc:"the last ten, newest first"`
	NextRunTime time.Time `json:"nextRunTime,omitzero"`
	CreateTime  time.Time `json:"createTime"`
}

// ScanRun is one execution of a scan.
type ScanRun struct {
	Job   string `json:"job" example:"tenants/default/jobs/scan-1842"`
	State string `json:"state" enum:"running,complete,partial,interrupted" doc:"a partial run left hosts or ports unexamined"`
	scan.Tally
	Outdated   bool      `json:"outdated,omitempty" doc:"the scan's targets or ports have changed since"`
	NotReached []string  `json:"notReached,omitempty" doc:"the first 256 targets that the run has not come to"`
	StartTime  time.Time `json:"startTime"`
	UpdateTime time.Time `json:"updateTime"`
}

const complete = "complete"

func stateOf(s scan.Scan, r scan.Run) string {
	switch {
	case s.ChangedSince(r):
		return "partial"
	case r.Done < s.Hosts() && r.Active:
		return "running"
	case r.Done < s.Hosts():
		return "interrupted"
	case r.Skipped+r.Missed+r.Incomplete > 0:
		return "partial"
	}
	return complete
}

func scanOf(s scan.Scan, runs []scan.Run) Scan {
	v := Scan{Name: s.Name, Hosts: s.Hosts(), Runs: []ScanRun{}, NextRunTime: s.NextRun(runs), CreateTime: s.CreateTime,
		ScanSettings: ScanSettings{Targets: s.From(0), Rate: s.Rate, Timeout: s.Timeout.String(), Deep: s.Deep, Owner: s.Owner}}
	if s.Every > 0 {
		v.Every = s.Every.String()
	}
	for _, p := range s.Ports {
		v.Ports = append(v.Ports, p.String())
	}
	for _, r := range runs {
		var left []string
		if !s.ChangedSince(r) {
			left = s.From(r.Done)
		}
		v.Runs = append(v.Runs, ScanRun{r.Job, stateOf(s, r), r.Tally, s.ChangedSince(r), left[:min(len(left), 256)],
			r.StartTime, r.UpdateTime})
	}
	return v
}

// ScanEndpoint is an open port as a scan last saw it.
type ScanEndpoint struct {
	Name    string `json:"name" example:"tenants/default/scans/office/endpoints/db.example.com@10.2.0.7:9042"`
	Host    string `json:"host" example:"db.example.com" doc:"the address or DNS name that the scan lists"`
	Address string `json:"address" example:"10.2.0.7:9042"`
	probe.Result
	Certificates []ScanCertificate `json:"certificates" doc:"the chain, in the server's order"`
	Since        time.Time         `json:"since" doc:"when the port was first seen open"`
	SeenTime     time.Time         `json:"seenTime"`

	OtherCertificates []ScanCertificate `json:"otherCertificates,omitempty" doc:"the port's certificates for other types of keys"`
	ChainProblems     []string          `json:"chainProblems,omitempty" doc:"why a client would refuse one of the port's chains now"`

	Missed string `json:"missed,omitempty" example:"the port did not answer" doc:"why no run has confirmed the result since seenTime"`
}

// ScanCertificate is a certificate that a port sent.
type ScanCertificate struct {
	SHA256   string    `json:"sha256"`
	Subject  string    `json:"subject" example:"CN=db.example.com"`
	NotAfter time.Time `json:"notAfter"`
}

func certificateOf(der []byte) ScanCertificate {
	v := ScanCertificate{SHA256: fmt.Sprintf("%x", sha256.Sum256(der))}
	if c, err := probe.ParseCertificate(der); err == nil { // a run stores only what it could parse
		v.Subject, v.NotAfter = c.Subject.String(), c.NotAfter
	}
	return v
}

func endpointOf(scanName string, e scan.Endpoint, verdict served.Verdict) ScanEndpoint {
	v := ScanEndpoint{Name: scanName + "/endpoints/" + e.Host + "@" + e.Address, Host: e.Host, Address: e.Address,
		Result: e.Result, Certificates: []ScanCertificate{}, Since: e.Since, SeenTime: e.SeenTime, Missed: e.Missed,
		ChainProblems: slices.Concat(verdict.Invalid, verdict.WrongName, verdict.Untrusted)}
	for _, der := range e.Chain {
		v.Certificates = append(v.Certificates, certificateOf(der))
	}
	for _, chain := range e.OtherChains {
		v.OtherCertificates = append(v.OtherCertificates, certificateOf(chain[0]))
	}
	return v
}

// ForgetScanResults is a request to delete the results that runs no longer confirm.
type ForgetScanResults struct {
	Hosts []string `json:"hosts,omitempty" maxItems:"256" example:"[\"10.2.0.7\"]" doc:"names, addresses or ADDRESS:PORT; default: all"`
}
