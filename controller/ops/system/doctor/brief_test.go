package doctor

import (
	"reflect"
	"testing"
)

func TestABriefDiagnosisCountsWhatItLeavesOut(t *testing.T) {
	const a, b = "tenants/t/clusters/a", "tenants/t/clusters/b"
	all := []Finding{{Severity: Critical, Code: "x", Resource: a}}
	for _, name := range []string{a + "/nodes/n1", a + "/nodes/n2", b + "/nodes/n1", "tenants/t/trustDomains/b", "system"} {
		all = append(all, Finding{Severity: Warning, Code: "x", Resource: name})
	}
	want := Diagnosis{Nodes: 3, Findings: all[:2], Omitted: []OmittedFindings{
		{Severity: Critical, Code: "x", Clusters: map[string]int{}},
		{Severity: Warning, Code: "x", Count: 4, Clusters: map[string]int{a: 1, b: 2}},
	}}
	if got := (Diagnosis{Nodes: 3, Findings: all}).Brief(); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
