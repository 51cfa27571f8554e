package server

import (
	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/pki/apitls"
	"github.com/cassandra-security-manager/csm/controller/platform/feature"
	"github.com/cassandra-security-manager/csm/shared/identity"
)

// apiPort returns the holder of the API port's certificates, with the source that api_tls names.
func (s *Server) apiPort() *apitls.Port {
	c, clock := s.cfg.APITLS, clockwork.NewRealClock()
	p := &apitls.Port{AskClientCertificate: c.AskClientCertificate, Roots: s.id.Roots, Clock: clock, Logger: s.log}
	switch {
	case c.Certificate != "":
		p.Source = &apitls.File{Config: c, Clock: clock}
	case c.Authority != "":
		p.Source = &apitls.Issued{Config: c, Advertise: s.cfg.Advertise, Region: s.cfg.Region,
			Actor: identity.ControllerID(s.in.TrustDomain(), s.in.Name).String(),
			Path:  s.id.Dir.Path("identity", "api.pem"),
			Issue: s.dom.Issuance.Issue, Record: s.dom.Ledger.Get, Issuer: s.dom.Authorities.Issuer, Clock: clock}
	}
	return p
}

func (s Services) apiPort() feature.Feature { return s.APIPort.Feature(s.Env.Controller) }
