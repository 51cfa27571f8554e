package pods

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/cassandra-security-manager/csm/controller/access/idtoken"
	"github.com/cassandra-security-manager/csm/controller/fleet/nodes/nodenames"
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

// admission is a pod that a rule covers, with the names that the rule grants it.
type admission struct {
	rule  PodRule
	pod   boundPod
	names nodenames.Names
}

// admit finds the rule that covers a token and the requested names. The longest pod prefix wins, and then the first name.
func (p Pods) admit(ctx context.Context, token string, requested nodenames.Names, rules []PodRule) (admission, error) {
	slices.SortStableFunc(rules, func(a, b PodRule) int { return len(b.PodPrefix) - len(a.PodPrefix) })
	var uncovered, unreachable error
	for _, r := range rules {
		v, err := p.Issuers.Verifier(r.KeySource(), p.Clock)
		if err != nil {
			return admission{}, err
		}
		claims, err := v.Verify(ctx, token, Audience)
		if fault.HasReason(err, "wrong-audience") || fault.HasReason(err, "id-token-expired") {
			return admission{}, invalidToken(fault.From(err).Message)
		}
		if fault.Is(err, fault.Unavailable) {
			unreachable = err
		}
		if err != nil || claims.Subject() != "system:serviceaccount:"+r.Namespace+":"+r.ServiceAccount {
			continue
		}
		pod, err := podOf(claims)
		if err != nil {
			return admission{}, err
		}
		if !strings.HasPrefix(pod.name, r.PodPrefix) {
			continue
		}
		names, err := r.grantNames(pod.name, requested)
		if err == nil {
			return admission{r, pod, names}, nil
		}
		uncovered = cmp.Or(uncovered, err)
	}
	return admission{}, cmp.Or[error](uncovered, unreachable,
		fault.New(fault.Unauthenticated, "pod-token-unknown", "no pod rule of this cluster covers the token").
			Do("compare `csm cluster pod-rule list -o wide` with the pod's name and service account, and the API server's keys; "+
				"outside the default tenant, write the cluster's full name in agent.yaml"))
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
