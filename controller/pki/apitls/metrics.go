package apitls

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/controller/platform/health"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
	"github.com/cassandra-security-manager/csm/shared/text/duration"
)

var notAfter = feature.Desc("csm_api_certificate_not_after_timestamp_seconds",
	"When the certificate from api_tls expires. Absent without api_tls, and 0 while none is loaded.")

// expiryWarning is how long before expiry a certificate is reported, unless that is over a quarter of its lifetime.
const expiryWarning = 21 * 24 * time.Hour

// Feature returns the port's refresh loop, metric and conditions. A nil port has only the metric's description.
func (p *Port) Feature(controller string) feature.Feature {
	f := feature.Feature{Metrics: []feature.Metrics{{Descs: []*prometheus.Desc{notAfter}, Collect: p.collect}}}
	if p.Source != nil {
		f.Loops = []feature.Loop{{Name: "refresh the API certificate", AfterRestore: feature.Local, Run: p.Run}}
		f.Conditions = func(context.Context) ([]health.Condition, error) { return p.conditions(controller), nil }
	}
	return f
}

func (p *Port) collect(_ context.Context, to chan<- prometheus.Metric) error {
	if p.Source == nil {
		return nil
	}
	var seconds int64
	if cert := p.Certificate(); cert != nil {
		seconds = cert.NotAfter.Unix()
	}
	feature.Gauge(to, notAfter, float64(seconds))
	return nil
}

var (
	certificateFailed = health.Define(health.Kind{Type: "api-certificate-failed", Scope: health.Controller,
		Severity: health.Warning, Worst: health.Error, Check: health.CheckControllers,
		Doc: "The API port cannot get a new certificate. It is an error if it has none."})
	certificateExpires = health.Define(health.Kind{Type: "api-certificate-expires", Scope: health.Controller,
		Severity: health.Warning, Worst: health.Error, Check: health.CheckExpiry,
		Doc: "The certificate of the API port expires soon. It is an error once it has expired."})
)

func (p *Port) conditions(controller string) (out []health.Condition) {
	name := resource.Controller(controller)
	cert := p.Certificate()
	if err := p.Failure(); err != nil {
		f := fault.From(err)
		if cert == nil {
			out = append(out, certificateFailed.On(name, "the API port has no certificate for browsers: %s", f.Message).
				As(health.Error).Do(f.Remedy))
		} else {
			out = append(out, certificateFailed.On(name, "the API port keeps its previous certificate: %s", f.Message).Do(f.Remedy))
		}
	}
	if cert == nil {
		return out
	}
	const remedy = "replace the file api_tls.certificate, or set api_tls.authority to a CA that can sign and restart"
	switch left, end := p.Clock.Until(cert.NotAfter), duration.FormatTime(cert.NotAfter); {
	case left <= 0:
		out = append(out, certificateExpires.On(name, "the certificate of the API port expired at %s", end).As(health.Error).Do(remedy))
	case left < min(expiryWarning, cert.NotAfter.Sub(cert.NotBefore)/4):
		out = append(out, certificateExpires.On(name, "the certificate of the API port expires at %s", end).Do(remedy))
	}
	return out
}
