package contract_test

import (
	"reflect"
	"testing"

	"github.com/cassandra-security-manager/csm/test/checks/contract"
)

func TestTextIsReadAsItWasWritten(t *testing.T) {
	blocks := []contract.Block{
		{Name: "POST /v1/system:freeze", Facts: contract.Facts{{Key: "login"}}, Members: []contract.Member{
			{Name: "--at", Facts: contract.Facts{{"type", "string"}, {"default", `"a"; b` + "\nc"}, {Key: "required"}}},
			{Name: "--blank", Facts: contract.Facts{{"default", " "}}},
			{Name: "plain"},
		}},
		{Name: "empty"},
	}
	got, err := contract.Parse("# a comment\n" + contract.Format(blocks))
	if err != nil || !reflect.DeepEqual(got, blocks) {
		t.Errorf("%+v, %v", got, err)
	}
	if _, err := contract.Parse("  --at | type string\n"); err == nil {
		t.Error("a member without a block was read")
	}
}

func TestACorrectionAllowsOneFindingAndIsUsed(t *testing.T) {
	allowed, err := contract.ParseCorrections("# a comment\n\ncsm ca list: gone # it never worked\ncsm ca --x: gone # as before\n")
	if err != nil {
		t.Fatal(err)
	}
	left, unused := contract.Correct([]contract.Finding{{Where: "csm ca list", What: "gone"}, {Where: "csm status", What: "gone"}}, allowed)
	if len(left) != 1 || left[0].Where != "csm status" || len(unused) != 1 || unused[0].Finding != "csm ca --x: gone" {
		t.Errorf("left %v, unused %v", left, unused)
	}
	if _, err := contract.ParseCorrections("csm ca list: gone\n"); err == nil {
		t.Error("a correction without a reason was taken")
	}
}
