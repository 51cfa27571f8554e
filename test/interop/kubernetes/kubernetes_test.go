//go:build linux && components

// Package kubernetes_test follows docs/guides/kubernetes.md and its reference on a real kubelet, with the project's images.
// testdata/node starts Kubernetes. The steps that only type commands are scripts in testdata.
package kubernetes_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/tier"
)

func TestTheGuideWorksOnARealKubelet(t *testing.T) {
	tier.Full(t)
	s := &scenario{startCluster(t)}
	if !t.Run("three restricted controllers form their quorum", s.installControllers) || !t.Run("a ring of two pods joins", s.addRing) {
		return
	}
	t.Run("under load", func(t *testing.T) {
		startLoad(t, s.driver(t, "load", "load"))
		t.Run("a pod renews without a restart", s.renew)
		t.Run("a refused pod starts with a new password", s.script("replace-pod.sh"))
		t.Run("the root is rotated", s.script("rotate.sh"))
	})
	t.Run("the operator keeps an application's Secret", s.keepApplication)
	t.Run("the operator keeps a cluster and its pod rule", s.keepCluster)
	t.Run("the operator signs only approved requests", s.signRequests)
	t.Run("one issuer signs wildcards for all namespaces", s.signForAllNamespaces)
	t.Run("the operator keeps keystores", s.keepKeystores)
	t.Run("the operator keeps a bundle", s.keepBundle)
	t.Run("pods and the operator follow a new signing key", s.script("signing-key.sh"))
	t.Run("a ring with stores in a Secret is adopted and released", s.adopt)
	t.Run("the first controller loses its volume and creates no second system", s.loseFirstVolume)
	t.Run("a controller joins by the external names", s.spanClusters)
	t.Run("pods start with the old pin after a rotation of the system CA", s.script("system-ca.sh"))
}

func TestTheChartsDefaultsKeepKeysOffTheVolumesAndMakeBackups(t *testing.T) {
	tier.Full(t)
	s := &scenario{startCluster(t)}
	s.Run(t, s.block(t, "Install the controllers", "sh", 0))
	s.logIn(t)
	s.awaitThreeVoters(t)
	s.await(t, "csm backup list", " ready ")
	s.checkNoSecretsOnVolumes(t)

	// Without its Secret, a volume does not start, and its key is not replaced.
	s.Run(t, `kubectl -n csm get secret csm-seal -o json | jq 'del(.metadata.resourceVersion, .metadata.uid)' > seal.json
		kubectl -n csm delete secret/csm-seal pod/csm-2`)
	s.await(t, "kubectl -n csm logs csm-2 -c bootstrap", "lacks the host key of csm-2")
	s.Run(t, "kubectl create -f seal.json; kubectl -n csm delete pod csm-0 csm-1")
	s.await(t, "kubectl -n csm rollout status statefulset/csm", "")
	s.await(t, "csm ca create after", "issuing")
}

func (s *scenario) checkNoSecretsOnVolumes(t *testing.T) {
	if out := s.Run(t, "find node/volumes -name '*.key' -o -name admin.pem -o -name join.token"); out != "" {
		t.Errorf("secrets stay on the volumes:\n%s", out)
	}
}

type scenario struct{ *cluster }

func (s *scenario) awaitThreeVoters(t *testing.T) {
	s.await(t, `csm system controllers -o json | jq -c '[.items[].state] | sort'`, `["leader","voter","voter"]`)
	s.await(t, "csm check quorum || true", "voters=3;") // it may warn that there is no backup yet
}

func (s *scenario) installControllers(t *testing.T) {
	s.Run(t, "helm lint --strict deploy/helm/csm")
	if out := s.Run(t, strings.TrimSpace(s.block(t, "Install the controllers", "sh", 0))+` -f testdata/passphrase.yaml
		kubectl -n csm create secret generic seal --from-literal=passphrase=$(openssl rand -hex 24)`); strings.Contains(out, "Warning") {
		t.Fatal(out)
	}
	s.logIn(t)
	s.awaitThreeVoters(t)
	s.checkNoSecretsOnVolumes(t)
}

func (s *scenario) logIn(t *testing.T) {
	s.await(t, "kubectl -n csm rollout status statefulset/csm", "")
	s.Words["localhost:9640"] = s.Run(t, "kubectl -n csm get service csm -o jsonpath={.spec.clusterIP}") + ":9640"
	s.Run(t, s.block(t, "Take the secrets out of the cluster", "sh", 0))
}

func (s *scenario) loseFirstVolume(t *testing.T) {
	const section, log = "Replace a controller that lost its volume", "kubectl -n csm logs csm-0 -c bootstrap"
	s.Run(t, "kubectl -n csm delete configmap/csm-system persistentvolumeclaim/data-csm-0 pod/csm-0")
	s.await(t, log, "a controller runs at")
	s.Run(t, "kubectl -n csm create configmap csm-system --from-file=pin")
	s.await(t, log, "kubectl create secret generic csm-admin")
	plan := s.await(t, s.block(t, section, "sh", 0), "--plan")
	s.Words["HASH"] = regexp.MustCompile(`--plan (\w+)`).FindStringSubmatch(plan)[1]
	s.Run(t, s.block(t, section, "sh", 1))
	s.awaitThreeVoters(t)
}
