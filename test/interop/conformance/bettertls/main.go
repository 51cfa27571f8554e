// Command bettertls asks the validator about the certificates of BetterTLS, Netflix's suite on path building and name
// constraints, and prints how many of its verdicts are those of the suite. It exits with 1 when one is not.
//
// It is a module of its own: the suite brings servers and clients that CSM does not need.
package main

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/Netflix/bettertls/test-suites/certutil"
	"github.com/Netflix/bettertls/test-suites/nameconstraints"
	"github.com/Netflix/bettertls/test-suites/pathbuilding"
	suite "github.com/Netflix/bettertls/test-suites/test-case"

	"github.com/cassandra-security-manager/csm/shared/pki/validation"
)

func main() {
	wrong := 0
	for _, p := range []suite.TestCaseProvider{pathbuilding.NewTestCaseProvider(), nameconstraints.NewTestCaseProvider()} {
		right, all, err := run(p)
		if err != nil {
			fmt.Fprintln(os.Stderr, "bettertls:", err)
			os.Exit(1)
		}
		fmt.Printf("BetterTLS %s: %d of %d\n", p.Name(), right, all)
		wrong += all - right
	}
	if wrong > 0 {
		os.Exit(1)
	}
}

func run(p suite.TestCaseProvider) (right, all int, err error) {
	root, key, err := certutil.GenerateSelfSignedCert("trust root")
	if err != nil {
		return 0, 0, err
	}
	anchor, err := validation.Parse(root.Raw)
	if err != nil {
		return 0, 0, err
	}
	count, err := p.GetTestCaseCount()
	if err != nil {
		return 0, 0, err
	}
	for n := range count {
		c, err := p.GetTestCase(n)
		if err != nil {
			return 0, 0, err
		}
		sent, err := c.GetCertificates(root, key)
		if err != nil {
			return 0, 0, err
		}
		q := validation.Query{Anchors: []*validation.Certificate{anchor}, At: time.Now(), Host: c.GetHostname(), Purpose: validation.Server}
		for i, der := range sent.Certificate {
			x, err := validation.Parse(der)
			switch {
			case err != nil:
				return 0, 0, fmt.Errorf("case %d: %w", n, err)
			case i == 0:
				q.Target = x
			default:
				q.Chain = append(q.Chain, x)
			}
		}
		all++
		r := validation.Verify(context.Background(), q)
		switch want := c.ExpectedResult(); {
		case want == suite.EXPECTED_RESULT_PASS && !r.Valid, want == suite.EXPECTED_RESULT_FAIL && r.Valid:
			fmt.Printf("%s %d: valid = %t, want %s: %v\n", p.Name(), n, r.Valid, want, r.Failed())
		default: // the suite leaves open what it calls soft
			right++
		}
	}
	return right, all, nil
}
