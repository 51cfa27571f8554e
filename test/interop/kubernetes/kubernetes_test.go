//go:build linux

// Package kubernetes_test follows docs/guides/kubernetes.md against a real kube-apiserver. It has no kubelet: pod_test.go
// runs the containers of the admitted pods.
package kubernetes_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/cassandra-security-manager/csm/test/harness/process"
)

func TestTheGuideWorksOnARealAPIServer(t *testing.T) {
	if os.Getenv("CSM_TEST_FULL") == "" {
		t.Skip("runs in make test-kubernetes")
	}
	s := &scenario{cluster: startCluster(t)}
	for _, step := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"three restricted controllers form their quorum", s.installControllers},
		{"a controller restarts at a new address", s.moveController},
		{"the first controller loses its volume and creates no second system", s.loseFirstVolume},
		{"a Cassandra pod joins and renews without a restart", s.addCassandra},
		{"the operator keeps an application's Secret", s.keepApplication},
		{"the operator keeps a cluster and its pod rule", s.keepCluster},
		{"the operator signs only approved requests", s.signRequests},
		{"the operator keeps a bundle", s.keepBundle},
		{"a new Cassandra pod gets a certificate for its address", s.moveCassandra},
	} {
		if !t.Run(step.name, step.run) && s.cassandra == nil { // the later steps hardly depend on each other
			return
		}
	}
}

type scenario struct {
	*cluster
	controllers [3]*pod
	cassandra   *cassandraPod
}

// bootstrap schedules the pod of a controller, and starts its init container.
func (s *scenario) bootstrap(t *testing.T, i int) *process.Process {
	p := s.schedule(t, "csm", fmt.Sprint("csm-", i))
	s.controllers[i] = p
	s.resolve(t, p.Metadata.Name+".csm-peers.csm.svc.cluster.local", p.host.Address.String())
	var addresses []string
	for _, p := range s.controllers {
		if p != nil {
			addresses = append(addresses, p.host.Address.String())
		}
	}
	s.resolve(t, "csm.csm.svc.cluster.local", addresses...)
	return p.start(t, "bootstrap")
}

func (s *scenario) runController(t *testing.T, i int, bootstrap *process.Process) {
	must(t, awaitExit(t, bootstrap))
	s.controllers[i].start(t, "controller")
	s.controllers[i].awaitProbes(t, "controller")
}

func (s *scenario) awaitThreeVoters(t *testing.T) {
	s.await(t, `csm system controllers -o json | jq -c '[.items[].state] | sort'`, `["leader","voter","voter"]`)
	s.await(t, "csm check quorum || true", "voters=3;") // it warns that there is no backup
}

func (s *scenario) installControllers(t *testing.T) {
	s.Run(t, "helm lint --strict deploy/helm/csm")
	if out := s.Run(t, s.block(t, "Install the controllers", "sh", 0)); strings.Contains(out, "Warning") {
		t.Fatal(out)
	}
	second, third := s.bootstrap(t, 1), s.bootstrap(t, 2)
	awaitLog(t, second, "csm-0 has not created the system yet")
	s.runController(t, 0, s.bootstrap(t, 0))
	s.runController(t, 1, second)
	s.runController(t, 2, third)
	s.Words["localhost:9640"] = s.controllers[2].host.Address.String() + ":9640"
	s.Run(t, s.block(t, "Take the secrets out of the cluster", "sh", 0))
	s.awaitThreeVoters(t)
	if out, _ := s.Try(t, "find volumes -name recovery.key -o -name admin.pem -o -name join.token"); out != "" {
		t.Errorf("secrets stay on the volumes:\n%s", out)
	}
}

func (s *scenario) moveController(t *testing.T) {
	s.controllers[1].delete(t)
	s.runController(t, 1, s.bootstrap(t, 1))
	s.awaitThreeVoters(t)
}

func (s *scenario) loseFirstVolume(t *testing.T) {
	s.controllers[0].delete(t)
	must(t, os.RemoveAll(s.controllers[0].volume("data")))
	s.Run(t, "kubectl -n csm delete configmap csm-system")
	if err := awaitExit(t, s.bootstrap(t, 0)); err == nil || !strings.Contains(err.Error(), "a controller runs at") {
		t.Fatalf("without the ConfigMap, the running controllers must prevent a second system: %v", err)
	}
	s.Run(t, "kubectl -n csm create configmap csm-system --from-file=pin")
	waiting := s.controllers[0].start(t, "bootstrap")
	awaitLog(t, waiting, "kubectl create secret generic csm-admin")
	plan := s.await(t, s.block(t, "Replace a controller that lost its volume", "sh", 0), "--plan")
	s.Words["HASH"] = regexp.MustCompile(`--plan (\w+)`).FindStringSubmatch(plan)[1]
	s.Run(t, s.block(t, "Replace a controller that lost its volume", "sh", 1))
	s.runController(t, 0, waiting)
	s.awaitThreeVoters(t)
}
