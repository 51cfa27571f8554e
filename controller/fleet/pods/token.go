package pods

import (
	"context"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access/idtoken"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodenames"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// Audience is the audience of an agent's token. Tokens that a pod holds for other services do not have it.
const Audience = "csm-agent"

// boundPod is the pod that a service account token is bound to.
type boundPod struct {
	name, uid string
	issuedMs  int64
}

func (p Pods) newVerifier(s RuleSpec) (*idtoken.Verifier, error) {
	if s.Keys == "" { // idtoken would fetch them
		return nil, fault.New(fault.Invalid, "bad-rule", "the rule has no keys").Do("use the output of `kubectl get --raw /openid/v1/jwks`")
	}
	return idtoken.New(idtoken.Issuer{URL: s.Issuer, JWKS: s.Keys}, p.Clock)
}

// verifyToken returns the first rule that covers a token, and the token's pod.
func (p Pods) verifyToken(ctx context.Context, token string, rules []PodRule) (PodRule, boundPod, error) {
	for _, r := range rules {
		v, err := p.newVerifier(r.RuleSpec)
		if err != nil {
			return r, boundPod{}, err
		}
		claims, err := v.Verify(ctx, token, Audience)
		if fault.HasReason(err, "wrong-audience") || fault.HasReason(err, "id-token-expired") {
			return r, boundPod{}, invalidToken(fault.From(err).Message)
		}
		if err == nil && claims.Subject() == "system:serviceaccount:"+r.Namespace+":"+r.ServiceAccount {
			pod, err := podOf(claims)
			return r, pod, err
		}
	}
	return PodRule{}, boundPod{}, fault.New(fault.Unauthenticated, "pod-token-unknown", "no pod rule of this cluster covers the token").
		Do("compare `csm pod-rule list -o wide` with the pod's service account and the API server's keys; " +
			"outside the default tenant, write the cluster's full name in agent.yaml")
}

func podOf(claims idtoken.Claims) (boundPod, error) {
	text := func(path string) string { return strings.Join(claims.Values(path), ",") }
	issued, err := strconv.ParseInt(text("iat"), 10, 48)
	pod := boundPod{name: text("kubernetes.io/pod/name"), uid: text("kubernetes.io/pod/uid"), issuedMs: issued * 1000}
	if err != nil || pod.uid == "" {
		return pod, invalidToken("the token is not bound to a pod")
	}
	return pod, resource.CheckID("pod", pod.name)
}

func invalidToken(problem string) error {
	return fault.New(fault.Unauthenticated, "pod-token-invalid", "%s", problem).
		Do("mount a projected serviceAccountToken with audience %s, and without subPath, which stops its renewal", Audience)
}

// grantNames returns the names of a pod's certificates. It refuses a requested name that the rule does not cover. It is pure.
func (r PodRule) grantNames(pod string, requested nodenames.Names) (nodenames.Names, error) {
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
