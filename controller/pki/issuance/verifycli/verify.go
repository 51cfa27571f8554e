// Package verifycli is `csm certificate verify`. It needs no controller, no context and no network: all that it judges by is in files.
package verifycli

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/validation"
	"github.com/cassandra-security-manager/csm/shared/term"
)

// order is what the flags say.
type order struct {
	trust, chain, crl, ocsp              []string
	passwordFile, at, host, purpose      string
	policies                             []string
	explicit, inhibitMapping, inhibitAny bool
	revocation, alternative              string
	strict, explain                      bool
}

// Command is the verb verify.
func Command() *cobra.Command {
	var o order
	c := &cobra.Command{Use: "verify FILE",
		Short: "Verify a certificate against trust anchors, and explain the verdict (works offline)", Args: cobra.ExactArgs(1),
		Long: "Looks for a valid path from the certificate in FILE to a trust anchor, by RFC 5280. Files may be PEM, DER, PKCS#7, or a keystore of Java, with certificates\n" +
			"in any order; - reads stdin. If FILE holds a chain, its lowest certificate is verified.\n" +
			"With --crl or --ocsp the revocation status of each certificate must be known. --explain prints each check with the section of the RFC that demands it.\n" +
			"The exit code is 0 for a valid certificate and 3 for one that is not.",
		Example: "  csm certificate verify n7.pem --trust roots.pem --host n7.example\n" +
			"  csm certificate verify n7.pem --trust truststore.p12 --password-file pw --purpose client --explain\n" +
			"  csm certificate verify n7.pem --trust root.pem --chain issuing.pem --crl issuing.crl --crl root.crl --at 2026-12-31T00:00:00Z -o json"}
	f := c.Flags()
	f.StringArrayVar(&o.trust, "trust", nil, "file with trust anchors; may be repeated")
	f.StringArrayVar(&o.chain, "chain", nil,
		"file with further certificates: those of CAs, and of signers of revocation lists; may be repeated")
	f.StringArrayVar(&o.crl, "crl", nil, "file with revocation lists, PEM or DER; may be repeated")
	f.StringArrayVar(&o.ocsp, "ocsp", nil, "file with an OCSP response, DER; may be repeated")
	f.StringVar(&o.passwordFile, "password-file", "", "file with the password of keystores")
	f.StringVar(&o.at, "at", "", "time at which it must be valid: 2026-12-31, 2026-12-31T12:00:00Z or seconds since 1970 (default now)")
	f.StringVar(&o.host, "host", "", "DNS name or IP address that it must be for")
	f.StringVar(&o.purpose, "purpose", "", "what it must be for: server, client or any (default server with --host, else any)")
	f.StringArrayVar(&o.policies, "policy", nil, "accept this certificate policy, as 1.2.3; may be repeated (default any)")
	f.BoolVar(&o.explicit, "require-policy", false, "an accepted certificate policy must be valid for the whole path")
	f.BoolVar(&o.inhibitMapping, "inhibit-mapping", false, "do not map policies of one domain to those of another")
	f.BoolVar(&o.inhibitAny, "inhibit-any-policy", false, "do not let anyPolicy stand for other policies")
	f.StringVar(&o.revocation, "revocation", "",
		"certificates whose revocation status must be known: all, target, known (use the available answers, demand nothing) or none (default all with --crl or --ocsp, else none)")
	f.StringVar(&o.alternative, "alternative", string(validation.CheckAlternative),
		"post-quantum signatures beside the first one: check (where the issuer has such a key), cas (the same, but the certificate itself may lack it), require or ignore")
	f.BoolVar(&o.strict, "strict", false, "also fail certificates that break a rule for CAs (RFC 5280, 4); otherwise these are warnings")
	f.BoolVar(&o.explain, "explain", false, "print the path and each check")
	_ = c.MarkFlagRequired("trust")
	for flag, values := range choices {
		_ = c.RegisterFlagCompletionFunc(flag, cobra.FixedCompletions(values, cobra.ShellCompDirectiveNoFileComp))
	}
	c.RunE = func(cmd *cobra.Command, args []string) error { return run(cmd, args[0], o) }
	return c
}

var choices = map[string][]string{
	"purpose": {string(validation.Server), string(validation.Client), string(validation.AnyPurpose)},
	"revocation": {string(validation.RevocationOfAll), string(validation.RevocationOfTarget),
		string(validation.KnownRevocation), string(validation.NoRevocation)},
	"alternative": {string(validation.CheckAlternative), string(validation.AlternativeOfCAs),
		string(validation.RequireAlternative), string(validation.IgnoreAlternative)},
}

func run(cmd *cobra.Command, file string, o order) error {
	g := term.Of(cmd)
	q, err := o.query(g.Now())
	if err != nil {
		return err
	}
	if err := (&source{in: g.In, passwordFile: o.passwordFile, say: g.Say}).fill(&q, file, o); err != nil {
		return err
	}
	ctx, cancel := g.Context(cmd.Context())
	defer cancel()
	r := validation.Verify(ctx, q)
	if err := show(g, r, o.explain); err != nil || r.Valid {
		return err
	}
	refusal := refuse(r)
	if g.Machine() {
		return term.Exit(fault.ExitCode(refusal)) // the result says why
	}
	return refusal
}

// refuse tells the first thing that is wrong.
func refuse(r *validation.Result) error {
	failed := r.Failed()
	more := ""
	if len(failed) > 1 {
		more = fmt.Sprintf(" (and %d more: see --explain)", len(failed)-1)
	}
	return fault.New(fault.Refused, "invalid-certificate", "not valid: %s%s [%s]", failed[0].Message, more, failed[0].Section).
		Do("%s", failed[0].Remedy)
}

// query reads what is no file.
func (o order) query(now time.Time) (q validation.Query, err error) {
	if o.purpose == "" {
		o.purpose = string(validation.AnyPurpose)
		if o.host != "" {
			o.purpose = string(validation.Server)
		}
	}
	if o.revocation == "" {
		o.revocation = string(validation.NoRevocation)
		if len(o.crl)+len(o.ocsp) > 0 {
			o.revocation = string(validation.RevocationOfAll)
		}
	}
	for flag, value := range map[string]string{"purpose": o.purpose, "revocation": o.revocation, "alternative": o.alternative} {
		if !slices.Contains(choices[flag], value) {
			return q, fault.New(fault.Invalid, "usage", "--%s cannot be %.40q", flag, value).Do("use one of %v", choices[flag])
		}
	}
	at, err := moment(o.at, now)
	if err != nil {
		return q, err
	}
	for _, p := range o.policies {
		if !validation.IsPolicy(p) {
			return q, fault.New(fault.Invalid, "usage", "%.60q is no certificate policy", p).
				Do("write its object identifier, like 2.16.840.1.101.3.2.1.48.1")
		}
	}
	return validation.Query{At: at, Host: o.host, Purpose: validation.Purpose(o.purpose), Policies: o.policies,
		ExplicitPolicy: o.explicit, InhibitMapping: o.inhibitMapping,
		InhibitAny: o.inhibitAny, Revocation: validation.Revocation(o.revocation),
		Alternative: validation.Alternative(o.alternative), Strict: o.strict}, nil
}

// moment reads --at.
func moment(s string, now time.Time) (time.Time, error) {
	if s == "" {
		return now, nil
	}
	if seconds, err := strconv.ParseInt(s, 10, 64); err == nil {
		return time.Unix(seconds, 0), nil
	}
	for _, layout := range []string{time.RFC3339, time.DateOnly, time.DateTime} {
		if t, err := time.Parse(layout, s); err == nil {
			return t, nil
		}
	}
	return now, fault.New(fault.Invalid, "usage", "--at %.40q is no time", s).Do("write 2026-12-31 or 2026-12-31T12:00:00Z")
}
