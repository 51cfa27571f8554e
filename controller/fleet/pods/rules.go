package pods

import (
	"context"
	"encoding/json"
	"regexp"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/fleet"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/record"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// maxRules limits the rules of one cluster, and so the signature checks that one join may cost.
const maxRules = 32

// RuleSpec says which pods may join, and which names they get.
type RuleSpec struct {
	Issuer         string   `json:"issuer" minLength:"1" maxLength:"512" example:"https://kubernetes.default.svc.cluster.local" doc:"the iss claim of the tokens"`
	Keys           string   `json:"keys" minLength:"1" maxLength:"65536" example:"{\"keys\":[]}" doc:"the JSON Web Key Set that the API server serves at /openid/v1/jwks"`
	Namespace      string   `json:"namespace" minLength:"1" maxLength:"63" example:"cassandra"`
	ServiceAccount string   `json:"serviceAccount" minLength:"1" maxLength:"253" example:"cassandra"`
	Domain         string   `json:"domain,omitempty" maxLength:"189" example:"prod-dc1-all-pods-service.cassandra.svc.cluster.local" doc:"each pod gets the DNS name POD.DOMAIN"`
	Networks       []string `json:"networks" minItems:"1" maxItems:"64" example:"[\"10.244.0.0/16\"]" doc:"networks that hold the pods' addresses"`
}

// PodRule lets the pods of one service account join a cluster.
type PodRule struct {
	Name string `json:"name" example:"tenants/default/clusters/prod-eu/podRules/dc1"`
	RuleSpec
	UpdateTime time.Time `json:"updateTime"`
	Revision   uint64    `json:"revision"`
}

// RuleName returns the full name of a cluster's rule.
func RuleName(cluster, id string) string { return cluster + "/podRules/" + id }

var objectName = regexp.MustCompile(`^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$`)

// normalise validates the rule and returns its canonical form.
func (s RuleSpec) normalise() (RuleSpec, error) {
	for _, name := range []string{s.Namespace, s.ServiceAccount} {
		if !objectName.MatchString(name) {
			return s, fault.New(fault.Invalid, "bad-rule", "%.100q is not the name of a namespace or service account", name).
				Do("write the name alone, as `kubectl get serviceaccounts` prints it")
		}
	}
	if s.Domain = strings.ToLower(strings.TrimSuffix(s.Domain, ".")); s.Domain != "" {
		if _, err := (nodenames.Names{DNS: []string{"pod." + s.Domain}}).Normalise(); err != nil || !objectName.MatchString(s.Domain) {
			return s, fault.New(fault.Invalid, "bad-rule", "%.200q is not a domain", s.Domain).
				Do("write it like SERVICE.NAMESPACE.svc.cluster.local")
		}
	}
	networks, err := nodenames.Rule{Networks: s.Networks}.Normalise()
	s.Networks = networks.Networks
	return s, err
}

// SetRule creates or replaces a rule.
func (p Pods) SetRule(ctx context.Context, cluster, id string, spec RuleSpec, actor string) error {
	if err := resource.CheckID("rule", id); err != nil {
		return err
	}
	s, err := spec.normalise()
	if err != nil {
		return err
	}
	if _, err := p.newVerifier(s); err != nil {
		return err
	}
	_, err = fleet.Propose(ctx, p.Log, cluster, actor, "", &clusterv1.SetPodRule{Name: RuleName(cluster, id), Issuer: s.Issuer,
		Keys: s.Keys, Namespace: s.Namespace, ServiceAccount: s.ServiceAccount, Domain: s.Domain, Networks: s.Networks})
	return err
}

func applySetRule(a *state.Apply, c *clusterv1.SetPodRule) (*clusterv1.Empty, error) {
	cluster := resource.Parent(c.Name)
	var others int
	var exists bool
	found, err := state.Found(a.QueryRow(`SELECT (SELECT count(*) FROM pod_rules WHERE cluster = ?1 AND name <> ?2),
		EXISTS (SELECT 1 FROM pod_rules WHERE name = ?2) FROM clusters WHERE name = ?1`, cluster, c.Name).Scan(&others, &exists))
	switch {
	case err != nil:
		return nil, err
	case !found:
		return nil, record.NoCluster(cluster)
	case others >= maxRules:
		return nil, fault.New(fault.Exhausted, "too-many-pod-rules", "%s has %d pod rules already", resource.Short(cluster), maxRules).
			Do("delete one with `csm pod-rule delete`")
	}
	networks, err := json.Marshal(c.Networks)
	if err != nil {
		return nil, err
	}
	if exists {
		a.Touch(state.Updated, c.Name)
	} else {
		a.Touch(state.Created, c.Name)
	}
	_, err = a.Exec(`INSERT OR REPLACE INTO pod_rules VALUES (?,?,?,?,?,?,?,?,?,?)`, c.Name, cluster, c.Issuer, c.Keys, c.Namespace,
		c.ServiceAccount, c.Domain, string(networks), a.Now.UnixMilli(), a.Index)
	return &clusterv1.Empty{}, err
}

// DeleteRule deletes a rule. Its nodes stay, but their next pods cannot join.
func (p Pods) DeleteRule(ctx context.Context, name, actor string) error {
	_, err := fleet.Propose(ctx, p.Log, name, actor, "", &clusterv1.DeletePodRule{Name: name})
	return err
}

func applyDeleteRule(a *state.Apply, c *clusterv1.DeletePodRule) (*clusterv1.Empty, error) {
	if _, err := readRule(a.Context(), a.Querier(), c.Name); err != nil {
		return nil, err
	}
	a.Touch(state.Deleted, c.Name)
	_, err := a.Exec(`DELETE FROM pod_rules WHERE name = ?`, c.Name)
	return &clusterv1.Empty{}, err
}

// Rule returns one rule.
func (p Pods) Rule(ctx context.Context, name string) (PodRule, error) {
	return state.Read(ctx, p.Store, func(ctx context.Context, q state.Querier) (PodRule, error) { return readRule(ctx, q, name) })
}

// Rules returns the rules of a cluster, sorted by name.
func (p Pods) Rules(ctx context.Context, cluster string) ([]PodRule, error) {
	return state.Read(ctx, p.Store, func(ctx context.Context, q state.Querier) ([]PodRule, error) {
		return state.Collect(ctx, q, scanRule, selectRules+` WHERE cluster = ? ORDER BY name`, cluster)
	})
}

const selectRules = `SELECT name, issuer, keys, namespace, service_account, domain, networks, updated_ms, revision FROM pod_rules`

func readRule(ctx context.Context, q state.Querier, name string) (PodRule, error) {
	found, err := state.Collect(ctx, q, scanRule, selectRules+` WHERE name = ?`, name)
	if err != nil {
		return PodRule{}, err
	}
	if len(found) == 0 {
		return PodRule{}, fault.New(fault.NotFound, "no-pod-rule", "there is no pod rule %s", resource.Short(name)).
			Do("list them with `csm pod-rule list`")
	}
	return found[0], nil
}

func scanRule(row state.Scanner) (r PodRule, err error) {
	var networks string
	var updated int64
	if err := row.Scan(&r.Name, &r.Issuer, &r.Keys, &r.Namespace, &r.ServiceAccount, &r.Domain, &networks, &updated, &r.Revision); err != nil {
		return r, err
	}
	r.UpdateTime = state.Time(updated)
	return r, json.Unmarshal([]byte(networks), &r.Networks)
}
