package health

import "testing"

func TestAnActionNamesTheResourceOfItsKind(t *testing.T) {
	const (
		prod = "tenants/a/clusters/prod_eu.1"
		n1   = prod + "/nodes/n1"
		n2   = "tenants/b/clusters/dev/nodes/n2"
	)
	for name, test := range map[string]struct {
		problem             string
		action              Action
		operation, resource string
	}{
		"the problem's own":       {n1, RenewNode, "renewNode", n1},
		"the one that holds it":   {n1, SecureCluster, "secureMigration", prod},
		"another one":             {n1, RenewNode.On(n2), "renewNode", n2},
		"all nodes":               {n1, KeepNames, "setNodeNames", prod + "/nodes/-"},
		"a cluster's domain":      {prod, StartRotation, "startRotation", "tenants/a/trustDomains/prod_eu.1"},
		"the freeze of a cluster": {n1, Unfreeze.On(prod), "unfreezeCluster", prod},
		"the freeze of all":       {n1, Unfreeze.On("system"), "unfreezeSystem", "system"},
		"no node":                 {prod, RenewNode, "", ""},
		"no tenant":               {"system/authorities/system", CreateIssuer, "", ""},
		"no action":               {n1, Action{}, "", ""},
	} {
		got := Condition{Resource: test.problem}.Run("csm doctor").Via(test.action).Command
		if got.Operation != test.operation {
			t.Errorf("%s: got the operation %q, want %q", name, got.Operation, test.operation)
		}
		if got.Resource != test.resource {
			t.Errorf("%s: got the resource %q, want %q", name, got.Resource, test.resource)
		}
	}
}

func TestViaLeavesASharedCommandUnchanged(t *testing.T) {
	first := Condition{Resource: "tenants/a/clusters/prod"}.Run("csm cluster secure prod").Via(SecureCluster)
	first.Via(OpenCluster)

	if !first.Command.Is(SecureCluster) {
		t.Errorf("got the operation %q, want that of SecureCluster", first.Command.Operation)
	}
}
