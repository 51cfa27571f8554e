package rules_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/cassandra-security-manager/csm/controller/pki/issuance"
	"github.com/cassandra-security-manager/csm/controller/pki/rules"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/state/statetest"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

const allow = "rules: [{name: a, require: 'true', message: no}]"

func TestTheFirstPolicyAppliesOnceItIsSet(t *testing.T) {
	ctx, log := context.Background(), statetest.New(t, rules.Module())
	r := rules.New(log.Store, log, log.Clock, issuance.Bases)
	if b, err := r.For(ctx, "default"); err != nil || b.Revision != 0 {
		t.Fatalf("%+v %v", b, err)
	}
	if v, err := r.Set(ctx, "default", rules.Policies, "a", allow, 0, "ada"); err != nil || v != 1 {
		t.Fatal(v, err)
	}
	if b, err := r.For(ctx, "default"); err != nil || len(b.Policies) != 1 {
		t.Fatalf("%+v %v", b, err)
	}
}

func TestVersionsFollowEachOther(t *testing.T) {
	ctx, log := context.Background(), statetest.New(t, rules.Module())
	r := rules.New(log.Store, log, log.Clock, issuance.Bases)
	for i := range uint32(3) {
		if v, err := r.Set(ctx, "default", rules.Policies, "a", fmt.Sprintf("description: %d", i), i, "ada"); err != nil || v != i+1 {
			t.Fatal(v, err)
		}
	}
	if _, err := r.Set(ctx, "default", rules.Policies, "a", "description: x", 1, "ada"); !fault.HasReason(err, "changed-meanwhile") {
		t.Errorf("a version was passed over: %v", err)
	}
	if v, err := r.Set(ctx, "default", rules.Policies, "a", "description: 2", 3, "ada"); err != nil || v != 3 {
		t.Errorf("the same text: version %d, %v", v, err)
	}
	all, err := r.Versions(ctx, "default", rules.Policies, "a")
	if err != nil || len(all) != 3 || all[0].Version != 3 || all[2].Text != "description: 0" || all[0].Actor != "ada" {
		t.Errorf("%+v %v", all, err)
	}
	if _, err := r.Get(ctx, "other", rules.Policies, "a", 0); !fault.HasReason(err, "no-policy") {
		t.Errorf("another tenant: %v", err)
	}
}

func TestApplyRefusesRulesThatCannotBe(t *testing.T) {
	log := statetest.New(t, rules.Module())
	for _, c := range []*clusterv1.SetRules{{Tenant: "default", Kind: "other", Name: "a"}, {Kind: "policy", Name: "a"},
		{Tenant: "default", Kind: "policy", Name: "A/b"}} {
		if _, err := log.Propose(context.Background(), state.Proposal{Actor: "ada", Command: c}); !fault.Is(err, fault.Invalid) {
			t.Errorf("%v: %v", c, err)
		}
	}
}

func TestWhatAnEarlierReleaseStoredStillApplies(t *testing.T) {
	ctx, log := context.Background(), statetest.New(t, rules.Module())
	r := rules.New(log.Store, log, log.Clock, issuance.Bases)
	stored := []*clusterv1.SetRules{
		{Kind: "policy", Name: "empty"},
		{Kind: "policy", Name: "joined", Text: allow + "\n---\n" + allow},
		{Kind: "policy", Name: "negated", Text: "rules:\n- name: a\n  message: no\n  deny: ! previous.exists"},
		{Kind: "template", Name: "comma", Text: "base: server\nsubject: {organization: [Example, Inc.], country: ['12']}"},
	}
	for _, c := range stored {
		c.Tenant = "default"
		if _, err := log.Propose(ctx, state.Proposal{Actor: "ada", Command: c}); err != nil {
			t.Fatal(err)
		}
	}
	if b, err := r.For(ctx, "default"); err != nil || len(b.Policies) != 3 || len(b.Templates) != 1 {
		t.Fatalf("%+v %v", b, err)
	}
	for _, c := range stored {
		x, err := r.Get(ctx, "default", rules.Kind(c.Kind), c.Name, 0)
		if err != nil || r.Warning(ctx, x) == "" {
			t.Errorf("%s has no warning: %v", c.Name, err)
		}
		if _, err := r.With(ctx, x); err != nil {
			t.Errorf("%s cannot be tested: %v", c.Name, err)
		}
		if _, err := r.Draft(ctx, "default", x.Kind, x.Name, x.Text, nil); !fault.Is(err, fault.Invalid) {
			t.Errorf("%s can be set again: %v", c.Name, err)
		}
	}
	if _, err := r.Set(ctx, "default", rules.Policies, "empty", allow, 1, "ada"); err != nil {
		t.Fatal(err)
	}
	if x, err := r.Get(ctx, "default", rules.Policies, "empty", 0); err != nil || r.Warning(ctx, x) != "" {
		t.Errorf("the corrected version has a warning: %v", err)
	}
}
