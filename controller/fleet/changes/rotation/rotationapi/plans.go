package rotationapi

import (
	"context"
	"fmt"

	"github.com/cassandra-security-manager/csm/controller/fleet/changes/rotation"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

func (s *api) plans() {
	versioned := rest.Versioned(s.phaseVersion)
	s.Dangerous(rest.Danger{Describe: s.describeResume,
		Effects: []string{"further nodes start when their checks pass", "nodes that failed are retried"}}, "resumeRotation")
	s.Dangerous(rest.Danger{Describe: versioned, Effects: []string{
		"nodes with a certificate of the new CA get one of the previous CA, wave by wave",
		"when all are verified, the new anchors are removed", "previous keys are not reused"}}, "rollbackRotation")
	s.Dangerous(rest.Danger{Verb: "set-aside", Describe: s.describeSetAside}, "setAsideRotation")
	s.Dangerous(rest.Danger{Verb: "start", Grave: true, HashInBody: true, Action: plan.RetireRoot, Describe: describeStart},
		"startRotation")
	s.Dangerous(rest.Danger{Grave: true, HashInBody: true, Action: plan.RetireRoot, Describe: s.describeRetire}, "retireRotation")
}

// phaseVersion binds a plan to the rotation's phase. The revision changes with each step, while a person reads the plan.
func (s *api) phaseVersion(ctx context.Context, name string) (string, error) {
	r, err := s.Rotations.Get(ctx, name)
	return fmt.Sprint(r.Phase, r.PhaseTime.UnixMilli()), err
}

func (s *api) describeSetAside(ctx context.Context, c *rest.Call, p *plan.Plan) (err error) {
	member := rest.BodyOf[RotationAside](c).Member
	p.Add("%s no longer blocks the phase while it is down", member)
	p.Add("if it starts with its old files, it may be cut off from its peers until its agent has updated them")
	p.Version, err = s.phaseVersion(ctx, c.Name)
	p.Version += member
	return err
}

// describeStart describes the start of a rotation. Only an emergency counts as plan.RetireRoot, because it withdraws
// the old CA without another confirmation.
func describeStart(_ context.Context, c *rest.Call, p *plan.Plan) error {
	b := rest.BodyOf[RotationStart](c)
	p.Version = b.PlanHash
	if b.Peers {
		p.Add("the internode ports trust a new peer CA, then get their certificates from it, wave by wave")
	} else {
		p.Add("the nodes trust the CA %s, then get their certificates from it, wave by wave", resource.Last(b.Authority))
	}
	if b.Emergency {
		p.Add("emergency: the previous CA is then withdrawn without another confirmation")
	} else {
		p.Action = ""
	}
	describeExceptions(p, b.Except)
	return nil
}

func (s *api) describeRetire(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	retire, err := s.Rotations.PlanRetire(ctx, c.Name)
	p.Version = retire.Hash
	for _, anchor := range retire.Withdraw {
		p.Add("the anchor %.16s is removed from every truststore of the ring", anchor)
	}
	for _, ca := range retire.Outgoing {
		if err := s.UsedBy.AddTo(ctx, p, ca); err != nil {
			return err
		}
	}
	describeExceptions(p, rest.BodyOf[RotationRetire](c).Except)
	p.Add("this cannot be undone")
	return err
}

func describeExceptions(p *plan.Plan, clients []string) {
	for _, effect := range rotation.DescribeExceptions(clients) {
		p.Add("%s", effect)
	}
}

func (s *api) describeResume(ctx context.Context, c *rest.Call, p *plan.Plan) (err error) {
	describeExceptions(p, rest.BodyOf[RotationControl](c).Except)
	p.Version, err = s.phaseVersion(ctx, c.Name)
	return err
}
