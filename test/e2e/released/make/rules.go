//go:build linux

package main

import (
	"os"
	"path/filepath"
	"time"

	"github.com/cassandra-security-manager/csm/test/e2e/released"
)

const template = `base: application
subject:
  organization: [Example AG]
  organizational_unit: [Billing]
names:
  leave_out: [ips]
validity: {default: 14d, max: 90d}
extensions:
  policies: [1.3.6.1.4.1.32473.1.7]
  text:
    - {oid: 1.3.6.1.4.1.32473.2, value: 'issued by {authority}'}
`

const policy = `description: Names of applications
rules:
  - name: corporate-names
    when: node.name == ""
    require: names.dns.all(n, n.endsWith(".example"))
    message: DNS names must end in .example
`

// rulesAndCeremony adds the formats that came with the fixture of 0e8e2e3.
func (m *maker) rulesAndCeremony() error {
	if m.release == released.First {
		return nil
	}
	for _, r := range []struct{ kind, name, text string }{{"template", "billing", template}, {"policy", "names", policy}} {
		file := filepath.Join(m.Dir, r.name+".yaml")
		if err := os.WriteFile(file, []byte(r.text), 0o600); err != nil {
			return err
		}
		if err := m.run([]string{r.kind, "set", r.name, "-f", file, "--reason", "for applications"}); err != nil {
			return err
		}
	}
	now := time.Now().Add(-m.age)
	if err := m.RunCeremony(m.ctx, now); err != nil {
		return err
	}
	return m.SignCeremonyCRL(m.ctx, 1, now)
}
