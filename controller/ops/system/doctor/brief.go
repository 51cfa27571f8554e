package doctor

import (
	"cmp"

	"github.com/cassandra-security-manager/csm/shared/resource"
)

// OmittedFindings counts the findings of one code and severity that a brief diagnosis leaves out.
type OmittedFindings struct {
	Severity string         `json:"severity" enum:"critical,warning,info"`
	Code     string         `json:"code" example:"leaf-expires"`
	Count    int            `json:"count" example:"11"`
	Clusters map[string]int `json:"clusters" doc:"how many of them concern each cluster, by its full name"`
}

// Brief keeps the first finding of each code and severity, and counts the others. Its size does not grow with the nodes.
func (d Diagnosis) Brief() Diagnosis {
	all, position := d.Findings, map[[2]string]int{}
	d.Findings = []Finding{}
	for _, f := range all {
		kind := [2]string{f.Code, f.Severity}
		i, seen := position[kind]
		if !seen {
			position[kind] = len(d.Findings)
			d.Findings = append(d.Findings, f)
			d.Omitted = append(d.Omitted, OmittedFindings{Severity: f.Severity, Code: f.Code, Clusters: map[string]int{}})
			continue
		}
		d.Omitted[i].Count++
		// A trust domain has the ID of its cluster.
		if id := cmp.Or(resource.Segment(f.Resource, "clusters"), resource.Segment(f.Resource, "trustDomains")); id != "" {
			d.Omitted[i].Clusters[resource.Cluster(resource.Segment(f.Resource, "tenants"), id)]++
		}
	}
	return d
}
