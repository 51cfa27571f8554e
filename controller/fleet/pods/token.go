package pods

import (
	"encoding/json"
	"net/netip"
	"slices"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/cassandra-security-manager/csm/controller/fleet/nodenames"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Audience is the audience of an agent's token. Tokens that a pod holds for other services do not have it.
const Audience = "csm-agent"

const maxKeys = 32

// algorithms are those with which kube-apiserver signs.
var algorithms = []jose.SignatureAlgorithm{jose.RS256, jose.ES256, jose.ES384, jose.ES512}

// claims are those of a bound service account token.
type claims struct {
	jwt.Claims
	Kubernetes struct {
		Pod struct {
			Name string `json:"name"`
			UID  string `json:"uid"`
		} `json:"pod"`
	} `json:"kubernetes.io"`
}

func parseKeys(text string) ([]jose.JSONWebKey, error) {
	var set jose.JSONWebKeySet
	err := json.Unmarshal([]byte(text), &set)
	if err != nil || len(set.Keys) == 0 || len(set.Keys) > maxKeys ||
		slices.ContainsFunc(set.Keys, func(k jose.JSONWebKey) bool { return !k.IsPublic() }) {
		return nil, fault.New(fault.Invalid, "bad-keys", "the keys are not a JSON Web Key Set with 1 to %d public keys", maxKeys).
			Do("use the output of `kubectl get --raw /openid/v1/jwks`")
	}
	return set.Keys, nil
}

// verify returns the first rule that covers a token, and the token's claims. It is pure.
func verify(raw string, rules []PodRule, now time.Time) (PodRule, claims, error) {
	token, err := jwt.ParseSigned(raw, algorithms)
	if err != nil {
		return PodRule{}, claims{}, fault.New(fault.Unauthenticated, "pod-token-invalid", "the token is not a service account token").
			Do("set join.file in agent.yaml to the file of a projected serviceAccountToken volume")
	}
	for _, r := range rules {
		c, signed := signedBy(token, r.Keys)
		if signed && c.Issuer == r.Issuer && c.Subject == "system:serviceaccount:"+r.Namespace+":"+r.ServiceAccount {
			return r, c, c.check(now)
		}
	}
	return PodRule{}, claims{}, fault.New(fault.Unauthenticated, "pod-token-unknown", "no pod rule of this cluster covers the token").
		Do("compare `csm pod-rule list -o wide` with the pod's service account and the API server's keys; " +
			"outside the default tenant, write the cluster's full name in agent.yaml")
}

func signedBy(token *jwt.JSONWebToken, keySet string) (c claims, signed bool) {
	keys, _ := parseKeys(keySet) // SetRule has checked them
	for _, k := range keys {
		if k.KeyID == token.Headers[0].KeyID && token.Claims(k, &c) == nil {
			return c, true
		}
	}
	return claims{}, false
}

func (c claims) check(now time.Time) error {
	pod := c.Kubernetes.Pod
	switch {
	case !c.Audience.Contains(Audience):
		return fault.New(fault.Unauthenticated, "pod-token-invalid", "the token is for another audience").
			Do("mount a projected serviceAccountToken with audience: %s", Audience)
	case pod.UID == "" || c.Expiry == nil || c.IssuedAt == nil:
		return fault.New(fault.Unauthenticated, "pod-token-invalid", "the token is not bound to a pod").
			Do("mount a projected serviceAccountToken")
	case c.ValidateWithLeeway(jwt.Expected{Time: now}, jwt.DefaultLeeway) != nil:
		return fault.New(fault.Unauthenticated, "pod-token-expired", "the token is valid from %s to %s",
			c.IssuedAt.Time().UTC().Format(time.RFC3339), c.Expiry.Time().UTC().Format(time.RFC3339)).
			Do("check the clocks, and do not mount the token with subPath, which stops its renewal")
	}
	return resource.CheckID("pod", pod.Name)
}

// grant returns the names of a pod's certificates. It refuses a requested name that the rule does not cover. It is pure.
func (r PodRule) grant(pod string, requested nodenames.Names) (nodenames.Names, error) {
	requested, err := requested.Normalise()
	if err != nil {
		return requested, err
	}
	granted := nodenames.Names{IPs: requested.IPs}
	if r.Domain != "" {
		granted.DNS = []string{pod + "." + r.Domain}
	}
	for _, name := range requested.All() {
		if !slices.Contains(granted.DNS, name) && !r.hasAddress(name) {
			return granted, fault.New(fault.Refused, "pod-name-uncovered", "the pod rule %s does not cover %s", resource.Short(r.Name), name).
				Do("correct the rule's networks or domain with `csm pod-rule set`")
		}
	}
	if len(granted.IPs) == 0 {
		return granted, fault.New(fault.Invalid, "no-names", "the agent found no address of its Cassandra").
			Do("check that the agent can read cassandra.yaml, and its listen_address: `csm-agent inspect`")
	}
	return granted.Normalise()
}

func (r PodRule) hasAddress(name string) bool {
	address, err := netip.ParseAddr(name)
	return err == nil && slices.ContainsFunc(r.Networks, func(network string) bool {
		prefix, err := netip.ParsePrefix(network)
		return err == nil && prefix.Contains(address)
	})
}
