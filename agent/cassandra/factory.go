package cassandra

import (
	"fmt"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra/snakeyaml"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/keystore"
)

// Known class names of ssl_context_factory (CEP-9; org.apache.cassandra.security).
const (
	securityPackage = "org.apache.cassandra.security."
	FactoryDefault  = "DefaultSslContextFactory"
	FactoryPEM      = "PEMBasedSslContextFactory"
)

// factory reads the class that builds TLS contexts, and derives the store format from it.
func (x *sectionReader) factory() {
	s, m := x.s, x.m
	s.format = ""
	storeType := strings.ToUpper(x.string(x.storeTypeOption(), "JKS"))
	if m.Has("ssl_context_factory") {
		class, f, ok := m.Class("ssl_context_factory")
		if !ok {
			x.unclear("ssl_context_factory")
			return
		}
		s.Factory = strings.TrimPrefix(inPackage(class, securityPackage), securityPackage)
		if s.Factory != FactoryDefault && s.Factory != FactoryPEM {
			s.block("unknown-factory", m.LineOf("ssl_context_factory"),
				fmt.Sprintf("the TLS context factory %q is not known, so what it loads is not either", class),
				"write key and anchors to files that keystore and truststore name, set DefaultSslContextFactory or "+
					"PEMBasedSslContextFactory, and restart Cassandra; until then this store is only observed")
			return
		}
		x.parameters(f)
	}
	switch {
	case s.Factory == FactoryPEM:
		s.format = keystore.PEM
	case storeType == "PKCS12":
		s.format = keystore.PKCS12
	case storeType == "JKS":
		s.format = keystore.JKS
		if err := fault.From(keystore.CheckJKS()); err != nil {
			s.block("jks-fips", m.LineOf("store_type"), err.Message, err.Remedy)
		}
	default:
		s.block("unknown-store-type", m.LineOf("store_type"), "stores of type "+storeType+" are not known",
			"convert both files to PKCS12 copies with `keytool -importkeystore`, name the copies with store_type: PKCS12, and restart Cassandra")
	}
}

// parameters checks the factory's options and reports keys and certificates that are inline in cassandra.yaml.
func (x *sectionReader) parameters(f *snakeyaml.Mapping) {
	if f == nil {
		return
	}
	for _, k := range f.Keys {
		if k != "class_name" && k != "parameters" {
			x.s.block("unknown-option", f.LineOf(k), "the option "+k+" of ssl_context_factory is not known", "remove it")
		}
	}
	if !f.Has("parameters") {
		return
	}
	p := snakeyaml.AsMapping(f.Get("parameters"))
	if p == nil {
		x.unclear("ssl_context_factory")
		return
	}
	said := false
	for _, k := range p.Keys {
		switch k {
		case "private_key", "trusted_certificates", "private_key_password", "outbound_private_key", "outbound_private_key_password":
			if p.Has(k) && !said {
				said = true
				x.s.block("pem-inline", p.LineOf(k), "key or certificates stand in cassandra.yaml itself, which Cassandra never reloads",
					"move key and chain to the file that keystore names and the anchors to that of truststore, "+
						"remove these parameters, and restart Cassandra")
			}
		default:
			x.s.block("unknown-option", p.LineOf(k), "the parameter "+k+" of ssl_context_factory is not known", "remove it")
		}
	}
	x.s.inline = p.Text("private_key", "") != ""
	x.s.inlineTrust = p.Text("trusted_certificates", "") != ""
}
