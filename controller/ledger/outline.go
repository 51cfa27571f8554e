package ledger

import (
	"context"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"maps"
	"math/big"
	"net"
	"net/url"
	"slices"

	"github.com/go-ldap/ldap/v3"

	"github.com/cassandra-security-manager/csm/controller/platform/state"
)

// Outline is what the state knows of a certificate whose body is lost or out of reach.
type Outline struct {
	// Certificate has only the subject, issuer, serial, validity and names. The names are in lower case, and may lack the
	// one that equals the common name.
	Certificate *x509.Certificate
	// Algorithm is that of the key.
	Algorithm string
}

// Outlines returns, by name, the outlines of those certificates that Fill has left Withheld. Sealed and archived ones have
// none. If there is any, it scans the whole index of names, so pass many certificates at once.
func Outlines(ctx context.Context, store Reader, filled ...*Certificate) (map[string]Outline, error) {
	filled = slices.DeleteFunc(slices.Clone(filled), func(c *Certificate) bool { return !c.Withheld || c.Sealed })
	if len(filled) == 0 {
		return nil, nil
	}
	return state.Read(ctx, store, func(ctx context.Context, q state.Querier) (map[string]Outline, error) {
		out, bySeq, issuers := map[string]Outline{}, map[uint64]*x509.Certificate{}, map[string]pkix.Name{}
		for _, c := range filled {
			sum, err := fingerprint(c.Name)
			if err != nil {
				return nil, err
			}
			row, err := RowByFingerprint(ctx, q, sum)
			if err != nil {
				return nil, err
			} else if row == nil {
				continue
			}
			if _, read := issuers[row.Issuer]; !read {
				if issuers[row.Issuer], err = subjectOfIssuer(ctx, q, row.Issuer); err != nil {
					return nil, err
				}
			}
			serial, _ := new(big.Int).SetString("0"+row.Serial, 16)
			bySeq[row.Recorded] = &x509.Certificate{SerialNumber: serial, Subject: parseSubject(row.Subject),
				Issuer: issuers[row.Issuer], NotBefore: row.NotBefore, NotAfter: row.NotAfter}
			out[c.Name] = Outline{bySeq[row.Recorded], row.Algorithm}
		}
		return out, addIndexedNames(ctx, q, bySeq)
	})
}

func subjectOfIssuer(ctx context.Context, q state.Querier, issuer string) (pkix.Name, error) {
	var subject string
	_, err := state.Found(q.QueryRowContext(ctx, `SELECT c.subject FROM issuers i JOIN certificates c ON c.sha256 = i.sha256
		WHERE i.name = ?`, issuer).Scan(&subject))
	return parseSubject(subject), err
}

// CommonNameOf returns the common name in the stored subject of a certificate.
func CommonNameOf(subject string) string { return parseSubject(subject).CommonName }

// parseSubject reverses pkix.Name.String for the attributes that pkix.Name has fields for.
func parseSubject(text string) (name pkix.Name) {
	dn, err := ldap.ParseDN(text)
	if err != nil {
		return pkix.Name{CommonName: text}
	}
	lists := map[string]*[]string{"C": &name.Country, "O": &name.Organization, "OU": &name.OrganizationalUnit,
		"L": &name.Locality, "ST": &name.Province, "STREET": &name.StreetAddress, "POSTALCODE": &name.PostalCode}
	for _, rdn := range dn.RDNs {
		for _, a := range rdn.Attributes {
			switch list := lists[a.Type]; {
			case list != nil:
				*list = append(*list, a.Value)
			case a.Type == "CN":
				name.CommonName = a.Value
			case a.Type == "SERIALNUMBER":
				name.SerialNumber = a.Value
			}
		}
	}
	return name
}

func addIndexedNames(ctx context.Context, q state.Querier, bySeq map[uint64]*x509.Certificate) error {
	type use struct {
		seq         uint64
		kind, value string
	}
	seqs, _ := json.Marshal(slices.Collect(maps.Keys(bySeq))) // numbers always encode
	uses, err := state.Collect(ctx, q, func(row state.Scanner) (u use, err error) {
		err = row.Scan(&u.seq, &u.kind, &u.value)
		return u, err
	}, `SELECT u.seq, n.kind, n.value FROM certificate_name_uses u CROSS JOIN certificate_names n ON n.id = u.name
		WHERE +u.seq IN (SELECT value FROM json_each(?1))
		UNION ALL SELECT seq, kind, value FROM certificate_name_tail WHERE seq IN (SELECT value FROM json_each(?1))
		ORDER BY 3`, string(seqs))
	for _, u := range uses {
		switch c := bySeq[u.seq]; u.kind {
		case "dns":
			c.DNSNames = append(c.DNSNames, u.value)
		case "ip":
			c.IPAddresses = append(c.IPAddresses, net.ParseIP(u.value))
		case "uri":
			if uri, err := url.Parse(u.value); err == nil {
				c.URIs = append(c.URIs, uri)
			}
		}
	}
	return err
}

// ParsedOrOutline is Certificate.Parsed, but returns the outline of a certificate that has one.
func (l *Replicated) ParsedOrOutline(ctx context.Context, c *Certificate) (*x509.Certificate, error) {
	outlines, err := Outlines(ctx, l.store, c)
	if err != nil || len(outlines) > 0 {
		return outlines[c.Name].Certificate, err
	}
	return c.Parsed()
}
