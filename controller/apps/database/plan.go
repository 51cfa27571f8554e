package database

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/cassandra-security-manager/csm/controller/apps/database/roles"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Plan is the difference between a roles file and a ring.
type Plan struct {
	Statements   []roles.RoleStatement `json:"statements" doc:"what the leader sends, in this order"`
	Losses       []string              `json:"losses,omitempty" doc:"each login that loses access, whether CSM owns it or not"`
	Adopted      []string              `json:"adopted,omitempty" doc:"newly declared roles that the ring already has as declared"`
	Records      []string              `json:"records,omitempty" doc:"changes in CSM that need no statement"`
	Drifted      []string              `json:"drifted,omitempty" doc:"roles that were changed outside CSM"`
	Problems     []roles.RoleProblem   `json:"problems,omitempty" doc:"apply refuses a file that has any"`
	Needs        []string              `json:"needs,omitempty" doc:"statements by which a superuser solves problems"`
	MassRemovals []string              `json:"massRemovals,omitempty" doc:"removals that need a second person's approval"`
	Warnings     []string              `json:"warnings,omitempty"`

	cluster string
	changes []*clusterv1.DatabaseRoleChange
	repairs reports
	// groups is nil if they stay.
	groups   []byte
	declared []roles.Role
	// partial is set if problems do not stop the repairs.
	partial bool
}

// Version changes whenever applying the plan would do something else.
func (p *Plan) Version() string {
	sum := sha256.Sum256(encode([]any{p.Statements, p.Losses, p.changes, p.groups}))
	return hex.EncodeToString(sum[:])
}

// Refusal returns why the plan cannot be applied, or nil.
func (p *Plan) Refusal() error {
	if p.partial {
		return nil
	}
	return refusal(p.Problems)
}

// Plan compares a ring with a roles file, or with the file that was last applied if file is nil. It changes nothing.
func (s *Service) Plan(ctx context.Context, cluster string, file *roles.File) (*Plan, error) {
	r, err := s.open(ctx, cluster)
	if err != nil {
		return nil, err
	}
	recorded, err := s.Roles(ctx, cluster)
	if err != nil {
		return nil, err
	}
	repair := file == nil
	if repair {
		file = appliedFile(r.Connection, recorded)
	}
	actual, _, err := r.read(ctx, r.contactPoints, recorded)
	if err != nil {
		return nil, err
	}
	if !actual.Authorizer {
		return nil, noAuthorizer()
	}
	members := map[string][]string{}
	for _, g := range file.Groups {
		if members[g.Key()], err = s.membersOf(ctx, g, recorded); err != nil {
			return nil, err
		}
	}
	recorded, lost, err := s.withoutLostLogins(ctx, actual, recorded)
	if err != nil {
		return nil, err
	}
	p := newPlan(actual, recorded, file, members)
	for _, role := range lost {
		p.Warnings = append(p.Warnings, role.Name+": "+describeLost(role))
	}
	p.cluster, p.Warnings = cluster, append(p.Warnings, r.Status.Warnings...)
	p.partial = repair && len(p.changes) == 0 && len(p.repairs) > 0
	if groups := encode(append([]roles.Group{}, file.Groups...)); !bytes.Equal(groups, encode(r.Groups)) {
		p.groups, p.Records = groups, append(p.Records, "the directory groups change")
		for _, g := range file.Groups { // a group without members has no statement yet
			p.Records = append(p.Records, fmt.Sprintf("members of the group %q get the roles %q", g.Key(), g.MemberOf))
		}
	}
	return p, nil
}

func appliedFile(c Connection, recorded []Role) *roles.File {
	file := &roles.File{Groups: c.Groups}
	for _, r := range recorded {
		if r.Source == FromFile && !r.desired.HandBack && (r.Live() || r.RevokedBy != "") {
			file.Roles = append(file.Roles, r.Spec)
		}
	}
	return file
}

// newPlan also restores the roles of bundles and REST requests. Their problems are only warnings, because no change of
// the file could solve them.
func newPlan(actual *roles.Ring, recorded []Role, file *roles.File, members map[string][]string) *Plan {
	p := &Plan{}
	p.declared = p.fileRoles(actual, recorded, file)
	people, skipped := roles.People(file.Groups, members)
	previous := previousMembers(recorded)
	for _, g := range file.Groups {
		if left, mass := roles.Leavers(previous[g.Key()], members[g.Key()]); mass {
			p.MassRemovals = append(p.MassRemovals, describeRemoval(g, left, previous[g.Key()]))
		}
	}
	d := declaration{recorded: recorded, wanted: map[string]bool{}}
	d.declare(FromFile, p.declared)
	d.declare(FromGroup, people)
	want, unchanged := d.want, d.unchanged
	for _, r := range recorded {
		if r.Live() && (r.Source == FromAPI || r.Source == FromBundle) {
			want, unchanged = append(want, r.desiredIn(actual)), append(unchanged, r)
		}
	}
	diff := roles.Diff(actual, want, d.drop)
	p.Statements, p.Needs, p.Problems = append([]roles.RoleStatement{}, diff.Statements...), diff.Needs, append(p.Problems, d.conflicts...)
	p.Losses = describeLosses(diff.Losses(), recorded)
	// Ends are recorded last, so that the leader knows the roles that replace them.
	p.changes = slices.SortedStableFunc(slices.Values(d.changes), func(a, b *clusterv1.DatabaseRoleChange) int {
		return min(len(b.Spec), 1) - min(len(a.Spec), 1)
	})
	warnings := slices.Concat(skipped, d.revoked, diff.Unmanaged)
	for _, problem := range diff.Problems {
		if d.wanted[problem.Role] {
			p.Problems = append(p.Problems, problem)
		} else {
			warnings = append(warnings, problem)
		}
	}
	for _, w := range warnings {
		p.Warnings = append(p.Warnings, w.Role+": "+w.Message)
	}
	p.addRepairs(unchanged, diff)
	p.addRecords(recorded, actual)
	return p
}

// addRepairs finds the drifted roles. A plan without changes skips those that it cannot restore, which would stay pending.
func (p *Plan) addRepairs(unchanged []Role, diff roles.Plan) {
	_, blocked := differences(diff)
	sent, skipped := map[string]bool{}, map[string]bool{}
	for _, s := range p.Statements {
		sent[s.Role] = true
	}
	for _, r := range unchanged {
		skipped[r.Name] = r.State == Active && len(blocked[r.Name]) > 0 && len(p.changes) == 0
		if r.State == Active && sent[r.Name] && !skipped[r.Name] {
			p.Drifted = append(p.Drifted, r.Name)
			p.repairs.add(r, Pending, Progress{})
		}
	}
	p.Statements = slices.DeleteFunc(p.Statements, func(s roles.RoleStatement) bool { return skipped[s.Role] })
}

// addRecords finds the changes that the plan does not show otherwise.
func (p *Plan) addRecords(recorded []Role, actual *roles.Ring) {
	shown, live := map[string]bool{}, map[string]bool{}
	for _, r := range p.declared {
		shown[r.Name] = r.HandBack
	}
	for _, s := range p.Statements {
		shown[s.Role] = true
	}
	for _, problem := range p.Problems {
		shown[problem.Role] = true
	}
	for _, r := range recorded {
		live[r.Name] = r.Live()
	}
	for _, c := range p.changes {
		_, exists := actual.Roles[c.Role]
		switch {
		case shown[c.Role]:
		case len(c.Spec) == 0:
			p.Records = append(p.Records, fmt.Sprintf("the role %q is no longer declared", c.Role))
		case exists && !live[c.Role]:
			p.Adopted = append(p.Adopted, c.Role)
		case exists:
			p.Records = append(p.Records, fmt.Sprintf("the declaration of the role %q changes", c.Role))
		}
	}
}

// Apply records a plan. The leader then sends the statements. An interrupted Apply is completed by the next one.
func (s *Service) Apply(ctx context.Context, p *Plan, actor string) error {
	if err := p.Refusal(); err != nil {
		return err
	}
	if p.groups != nil {
		if err := s.propose(ctx, p.cluster, actor, &clusterv1.SetDatabaseRoles{Cluster: p.cluster, Groups: p.groups}); err != nil {
			return err
		}
	}
	if err := s.change(ctx, p.cluster, actor, p.changes, 0); err != nil {
		return err
	}
	return s.report(ctx, p.cluster, actor, p.repairs)
}

// declaration compares declared roles with the records.
type declaration struct {
	recorded []Role

	changes []*clusterv1.DatabaseRoleChange
	// want are the declared roles that can exist, and unchanged the records of those that need no change.
	want               []roles.Role
	unchanged          []Role
	wanted             map[string]bool
	drop               []string
	conflicts, revoked []roles.RoleProblem
}

var endReasons = map[string]string{FromFile: "removed from the roles file", FromGroup: "in no directory group of the roles file"}

// declare sets all roles of one source. Its other roles end.
func (d *declaration) declare(source string, declared []roles.Role) {
	records := map[string]Role{}
	for _, r := range d.recorded {
		records[r.Name] = r
	}
	for _, role := range declared {
		old, found := records[role.Name]
		delete(records, role.Name)
		conflict := fault.From(old.conflict(source))
		switch {
		case d.wanted[role.Name]:
			d.conflicts = append(d.conflicts, roles.RoleProblem{Role: role.Name, Message: "a member of a group has the same name"})
			continue
		case found && old.RevokedBy != "":
			d.revoked = append(d.revoked, roles.RoleProblem{Role: role.Name, Message: conflict.Message + "; " + conflict.Remedy})
			continue
		case found && conflict != nil:
			d.conflicts = append(d.conflicts, roles.RoleProblem{Role: role.Name, Message: conflict.Message + "; " + conflict.Remedy})
			continue
		}
		d.want, d.wanted[role.Name] = append(d.want, role), true
		if spec := encode(role); old.Live() && old.spec == string(spec) {
			d.unchanged = append(d.unchanged, old)
		} else {
			d.changes = append(d.changes, &clusterv1.DatabaseRoleChange{Role: role.Name, Source: source, Spec: spec, Holder: holderOf(role)})
		}
	}
	for _, r := range d.recorded {
		if _, undeclared := records[r.Name]; undeclared && r.Source == source && (r.Live() || r.RevokedBy != "") {
			d.changes = append(d.changes, &clusterv1.DatabaseRoleChange{Role: r.Name, Source: source, Reason: endReasons[source]})
			if r.Live() {
				d.drop = append(d.drop, r.Name)
			}
		}
	}
}
