// Command csm-operator reconciles the CSM custom resources of one Kubernetes namespace. docs/reference/kubernetes.md
// describes them.
package main

import (
	"flag"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cassandra-security-manager/csm/deploy/operator/reconcilers"
)

type settings struct {
	reconcilers.Settings
	login           reconcilers.Login
	metrics, probes string
}

func main() {
	var s settings
	flag.Func("servers", "the controllers, each as https://host:port, with commas between them",
		func(list string) error { s.login.Servers = strings.Split(list, ","); return nil })
	flag.StringVar(&s.login.Pin, "pin", "", "fingerprint of the system CA, sha256:…")
	flag.StringVar(&s.login.Tenant, "tenant", "default", "tenant that holds the resources")
	flag.StringVar(&s.login.TrustRule, "trust-rule", "", "trust rule that accepts the service account token")
	flag.StringVar(&s.login.TokenFile, "token-file", "/var/run/csm/token", "file with the service account token")
	flag.StringVar(&s.Namespace, "namespace", "", "namespace to watch")
	flag.StringVar(&s.metrics, "metrics", ":8080", "listen address of Prometheus metrics")
	flag.StringVar(&s.probes, "probes", ":8081", "listen address of /healthz")
	flag.DurationVar(&s.Resync, "resync", 5*time.Minute, "longest time between two checks of an object")
	flag.BoolVar(&s.CertManager, "cert-manager", false, "sign cert-manager's CertificateRequests")
	flag.BoolVar(&s.ClusterIssuers, "cluster-issuers", false, "with --cert-manager, also serve CSMClusterIssuers for all namespaces")
	flag.Parse()

	slog.SetDefault(slog.New(slog.NewJSONHandler(os.Stderr, nil)))
	log.SetLogger(logr.FromSlogHandler(slog.Default().Handler()))
	klog.SetSlogLogger(slog.Default())
	if err := run(s); err != nil {
		slog.Error("stopped", "error", err)
		os.Exit(1)
	}
}
