package pods

import (
	"context"
	"encoding/json"
	"regexp"
	"strings"
	"time"

	"github.com/cassandra-security-manager/csm/controller/access/idtoken"
	"github.com/cassandra-security-manager/csm/controller/access/person"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/fleetdb"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
	"github.com/cassandra-security-manager/csm/controller/fleet/registry"
	"github.com/cassandra-security-manager/csm/controller/platform/state"
	"github.com/cassandra-security-manager/csm/controller/platform/stored"
	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// RuleSpec says which pods may join, and which names they get.
type RuleSpec struct {
	Issuer         string   `json:"issuer" minLength:"1" maxLength:"512" example:"https://kubernetes.default.svc.cluster.local" doc:"the iss claim of the tokens"`
	Keys           string   `json:"keys" maxLength:"65536" example:"{\"keys\":[]}" doc:"the JSON Web Key Set that the API server serves at /openid/v1/jwks; if empty, controllers follow the issuer's keys by discovery"`
	Namespace      string   `json:"namespace" minLength:"1" maxLength:"63" example:"cassandra"`
	ServiceAccount string   `json:"serviceAccount" minLength:"1" maxLength:"253" example:"cassandra"`
	Domain         string   `json:"domain,omitempty" maxLength:"189" example:"prod-dc1-all-pods-service.cassandra.svc.cluster.local" doc:"each pod gets the DNS name POD.DOMAIN"`
	Networks       []string `json:"networks" minItems:"1" maxItems:"64" example:"[\"10.244.0.0/16\"]" doc:"networks that hold the pods' addresses"`
	RuleOptions
}

// RuleOptions are the settings that pod_rule_options stores.
type RuleOptions struct {
	PodPrefix string   `json:"podPrefix,omitempty" maxLength:"63" example:"prod-dc1-" doc:"cover only pods whose names begin with this; the rule with the longest prefix wins"`
	Services  []string `json:"services,omitempty" maxItems:"8" example:"[\"prod-dc1-service\"]" doc:"what clients dial: Services of the namespace, or full DNS names"`
	CA        string   `json:"ca,omitempty" maxLength:"16384" doc:"roots of the issuer's HTTPS certificate in PEM; default: those of the controller's machine"`
}

// KeySource says where the keys that verify the rule's tokens come from.
func (s RuleSpec) KeySource() idtoken.Issuer {
	return idtoken.Issuer{URL: s.Issuer, JWKS: s.Keys, CA: s.CA}
}

// PodRule lets the pods of one service account join a cluster.
type PodRule struct {
	Name string `json:"name" example:"tenants/default/clusters/prod-eu/podRules/dc1"`
	RuleSpec
	UpdateTime time.Time `json:"updateTime"`
	Revision   uint64    `json:"revision"`
	Warnings   []string  `json:"warnings,omitempty" doc:"other rules that cover the same pods, and give them other names"`
}

// Rules declares pod rules. Their table belongs to the fleet's schema, because forgetting a cluster deletes them.
var Rules = &stored.Kind[PodRule]{
	Noun: "pod rule", Collection: "podRules", Hint: "list them with `csm cluster pod-rule list`",
	Table: "pod_rules", Dependents: "pod_rule_options.rule", Readable: "Rules by which Kubernetes pods join",
	Max: 32, // a join may cost one signature check for each rule
	Columns: func(r *PodRule) stored.Columns {
		return stored.Columns{"name": &r.Name, "cluster": new(string), "issuer": &r.Issuer, "keys": &r.Keys, "namespace": &r.Namespace,
			"service_account": &r.ServiceAccount, "domain": &r.Domain, "networks": state.JSON(&r.Networks),
			"updated_ms": state.Millis(&r.UpdateTime), "revision": &r.Revision, optionsColumn: state.JSON(&r.RuleOptions)}
	},
	Reasons: stored.Reasons{Missing: "no-pod-rule", TooMany: "too-many-pod-rules"},
}

// optionsColumn reads the options from their own table, in which a rule may have no row.
const optionsColumn = `coalesce((SELECT options FROM pod_rule_options WHERE rule = name), '{}')`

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
	if !objectName.MatchString(s.PodPrefix + "0") {
		return s, fault.New(fault.Invalid, "bad-rule", "no pod's name begins with %.100q", s.PodPrefix).Do("write it like prod-dc1-")
	}
	for _, service := range s.Services {
		if _, err := (nodenames.Names{DNS: s.serviceNames(service)}).Normalise(); err != nil || !objectName.MatchString(service) {
			return s, fault.New(fault.Invalid, "bad-rule", "%.200q is not the name of a Service", service).
				Do("write the name as `kubectl get services` prints it, or a full DNS name in lower case")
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
	if _, err := idtoken.New(s.KeySource(), p.Clock); err != nil {
		return err
	}
	options, err := s.encodeOptions()
	if err != nil {
		return err
	}
	_, err = registry.Propose(ctx, p.Log, cluster, actor, "", &clusterv1.SetPodRule{Name: Rules.Name(cluster, id), Issuer: s.Issuer,
		Keys: s.Keys, Namespace: s.Namespace, ServiceAccount: s.ServiceAccount, Domain: s.Domain, Networks: s.Networks, Options: options})
	return err
}

// encodeOptions returns nil for a rule that needs no row in pod_rule_options.
func (s RuleSpec) encodeOptions() ([]byte, error) {
	if s.Keys != "" && s.PodPrefix == "" && len(s.Services) == 0 {
		return nil, nil
	}
	return json.Marshal(s.RuleOptions)
}

func applySetRule(a *state.Apply, c *clusterv1.SetPodRule) error {
	if err := fleetdb.ScopeExists(a, resource.Parent(c.Name)); err != nil {
		return err
	}
	networks, err := json.Marshal(c.Networks)
	if err != nil {
		return err
	}
	err = Rules.Put(a, stored.Change{Name: c.Name, Set: stored.Columns{"issuer": c.Issuer, "keys": c.Keys, "namespace": c.Namespace,
		"service_account": c.ServiceAccount, "domain": c.Domain, "networks": string(networks), "updated_ms": a.Now.UnixMilli()}})
	if err != nil {
		return err
	}
	if err := person.AddMaker(a, c.Name); err != nil {
		return err
	}
	if len(c.Options) == 0 {
		_, err = a.Exec(`DELETE FROM pod_rule_options WHERE rule = ?`, c.Name)
	} else {
		_, err = a.Exec(`INSERT OR REPLACE INTO pod_rule_options VALUES (?,?,?)`, c.Name, resource.Parent(c.Name), string(c.Options))
	}
	if err != nil {
		return err
	}
	return updateNodeNames(a, c.Name)
}
