package notifyapi

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/cassandra-security-manager/csm/controller/access/login"
	"github.com/cassandra-security-manager/csm/controller/access/login/username"
	"github.com/cassandra-security-manager/csm/controller/access/rbac"
	"github.com/cassandra-security-manager/csm/controller/ops/notify"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// checkRules refuses new rules that cannot match. A rule that the channel has may name what was deleted since, and blocks no change.
func (s *api) checkRules(ctx context.Context, c notify.Channel, rules *[]ChannelRule) error {
	given := &clusterv1.ChannelSpec{}
	ChannelChange{Rules: rules}.applyTo(given)
	for _, r := range given.Rules {
		if slices.ContainsFunc(c.Spec.GetRules(), func(old *clusterv1.ChannelRule) bool { return proto.Equal(old, r) }) {
			continue
		}
		// This comes first, so that a tenant cannot find out what exists in another.
		err := s.notifier.CheckRule(ctx, c.Name, r, s.EventTypes())
		if err != nil {
			return err
		}
		for _, tenant := range r.Tenants {
			err = cmp.Or(err, s.Exists(ctx, tenant, nil))
		}
		for _, name := range r.Resources {
			err = cmp.Or(err, s.checkResource(ctx, name))
		}
		for _, owner := range r.Owners {
			err = cmp.Or(err, s.checkOwner(ctx, owner))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkResource refuses a name with a mistyped collection, or with a part that does not exist.
func (s *api) checkResource(ctx context.Context, name string) error {
	known := []string{"imports", "stores"} // resources without a path of their own
	for _, op := range s.Operations() {
		known = append(known, strings.FieldsFunc(op.Path, func(r rune) bool { return r == '/' || r == ':' })...)
	}
	parts, first := strings.Split(name, "/"), 0
	if parts[0] == "system" {
		first = 1
	}
	for i := first; i < len(parts); i += 2 {
		if !slices.Contains(known, parts[i]) || slices.Contains(parts, "") || slices.Contains(parts, "-") {
			return fault.New(fault.Invalid, "bad-resource", "%.200q is not the full name of a resource", name).
				Do("write it like tenants/default/clusters/prod-eu/nodes/n7")
		}
		if i+1 == len(parts) {
			break
		}
		if err := s.Lookup(ctx, strings.Join(parts[:i+2], "/")); fault.Is(err, fault.NotFound) {
			return err
		}
	}
	return nil
}

// checkOwner refuses a local user or group that does not exist. CSM does not know all those of a directory.
func (s *api) checkOwner(ctx context.Context, owner string) error {
	switch subject, err := rbac.ParseSubject(owner); {
	case err != nil || subject.Source != "":
		return err
	case subject.Kind == rbac.Group:
		return s.Lookup(ctx, "system/groups/"+subject.Name)
	case subject.Kind == rbac.User:
		return s.Lookup(ctx, login.UserPrefix+username.ID(username.Local, subject.Name))
	}
	return nil
}

func (s *api) describeEvent(eventType string) string {
	for _, t := range s.EventTypes() {
		if t.Name == eventType {
			return t.Doc
		}
	}
	return ""
}
