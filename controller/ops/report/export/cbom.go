// Package export writes the inventory as a CycloneDX CBOM, and assessments as OSCAL assessment results.
//
// Its tests validate both against the published JSON schemas. It never writes key material.
package export

import (
	"crypto/ecdsa"
	"crypto/rsa"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/cassandra-security-manager/csm/controller/inventory"
	"github.com/cassandra-security-manager/csm/controller/ops/report/content"
	"github.com/cassandra-security-manager/csm/shared/term"
)

type object = map[string]any

func timestamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// WriteCBOM writes a CycloneDX 1.7 document with the certificates that each yields, their public keys and algorithms,
// and the TLS versions and suites of ports. It holds only the algorithms and ports in memory.
func WriteCBOM(w io.Writer, tenant string, now time.Time, each func(visit func(content.Certificate) error) error,
	eachPort func(visit func(inventory.Port) error) error) error {
	metadata, err := json.Marshal(object{"timestamp": timestamp(now), "lifecycles": []object{{"phase": "operations"}},
		"tools":     object{"components": []object{{"type": "application", "name": "csm", "version": term.Version}}},
		"component": object{"type": "platform", "name": tenant, "description": "The inventory of a CSM tenant"}})
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintf(w, `{"bomFormat":"CycloneDX","specVersion":"1.7","serialNumber":"%s","version":1,"metadata":%s,`+
		`"components":[`+"\n", uuid.New().URN(), metadata); err != nil {
		return err
	}
	b := &bom{w: w, algorithms: map[string]object{}, protocols: map[string]*protocol{}}
	if err := each(b.addCertificate); err != nil {
		return err
	}
	if err := eachPort(b.addPort); err != nil {
		return err
	}
	if err := b.write(b.sharedAssets()...); err != nil {
		return err
	}
	_, err = io.WriteString(w, "\n]}\n")
	return err
}

type bom struct {
	w         io.Writer
	separator string
	// algorithms are components by their reference. protocols holds the ports that accept each TLS version.
	algorithms map[string]object
	protocols  map[string]*protocol
}

func (b *bom) write(components ...object) error {
	for _, c := range components {
		text, err := json.Marshal(c)
		if err != nil {
			return err
		}
		if _, err := fmt.Fprintf(b.w, "%s%s", b.separator, text); err != nil {
			return err
		}
		b.separator = ",\n"
	}
	return nil
}

func asset(ref, name, assetType, propertiesName string, properties object) object {
	return object{"type": "cryptographic-asset", "bom-ref": ref, "name": name,
		"cryptoProperties": object{"assetType": assetType, propertiesName: properties}}
}

// algorithm returns the reference to an algorithm's component.
func (b *bom) algorithm(name, primitive string) object {
	ref := "algorithm/" + name
	if b.algorithms[ref] == nil {
		properties := object{"primitive": primitive}
		if level, ok := quantumLevel(name); ok {
			properties["nistQuantumSecurityLevel"] = level
		}
		b.algorithms[ref] = asset(ref, name, "algorithm", "algorithmProperties", properties)
	}
	return object{"type": "algorithm", "ref": ref}
}

// quantumLevel returns NIST's security category (FIPS 204), which is 0 for what Shor's algorithm breaks.
func quantumLevel(name string) (level int, known bool) {
	if level, ok := map[string]int{"ML-DSA-44": 2, "ML-DSA-65": 3, "ML-DSA-87": 5}[name]; ok {
		return level, true
	}
	return 0, slices.ContainsFunc([]string{"RSA", "ECDSA", "P-", "Ed25519"}, func(s string) bool { return strings.Contains(name, s) })
}

func (b *bom) addCertificate(c content.Certificate) error {
	x, keyRef := c.Certificate, "key/"+c.SHA256
	key := object{"type": "public-key", "relatedCryptographicAssets": []object{b.algorithm(c.Key, "signature")}}
	switch public := x.PublicKey.(type) {
	case *rsa.PublicKey:
		key["size"] = public.N.BitLen()
	case *ecdsa.PublicKey:
		key["size"] = public.Curve.Params().BitSize
	}
	state := map[string]string{"valid": "active", "expiring": "active", "expired": "deactivated", "revoked": "revoked"}[c.State]
	component := asset("certificate/"+c.SHA256, c.Label(), "certificate", "certificateProperties", object{
		"serialNumber": x.SerialNumber.Text(16), "subjectName": x.Subject.String(), "issuerName": x.Issuer.String(),
		"notValidBefore": timestamp(x.NotBefore), "notValidAfter": timestamp(x.NotAfter), "certificateFormat": "X.509",
		"fingerprint": object{"alg": "SHA-256", "content": c.SHA256}, "certificateState": []object{{"state": state}},
		"relatedCryptographicAssets": []object{b.algorithm(c.Signature, "signature"), {"type": "publicKey", "ref": keyRef}}})
	properties := []object{{"name": "csm:management", "value": c.Status}, {"name": "csm:quantum", "value": c.Quantum}}
	if c.Outline != nil {
		properties = append(properties, object{"name": "csm:missing", "value": inventory.BodyMissing})
	}
	for _, owner := range c.Owners {
		properties = append(properties, object{"name": "csm:owner", "value": owner})
	}
	component["properties"] = properties
	if occurrences := occurrencesOf(c); len(occurrences) > 0 {
		component["evidence"] = object{"occurrences": occurrences}
	}
	return b.write(component, asset(keyRef, c.Key, "related-crypto-material", "relatedCryptoMaterialProperties", key))
}

func occurrencesOf(c content.Certificate) (occurrences []object) {
	for _, u := range c.Uses {
		occurrences = append(occurrences, object{"location": u.Location, "additionalContext": string(u.Source) + " " + u.Resource})
	}
	return occurrences
}

func (b *bom) sharedAssets() (all []object) {
	for _, ref := range slices.Sorted(maps.Keys(b.algorithms)) {
		all = append(all, b.algorithms[ref])
	}
	for _, name := range slices.Sorted(maps.Keys(b.protocols)) {
		all = append(all, b.protocols[name].asset(name))
	}
	return all
}
