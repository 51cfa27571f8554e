//go:build linux

package hosts

import (
	"os"
	"path/filepath"

	"github.com/cassandra-security-manager/csm/test/harness/thirdparty"
)

// storesScript makes the stores of a node as most guides to Cassandra do. Its arguments are the node's name and address, and keytool.
const storesScript = `
[ -f company.pem ] || openssl req -x509 -newkey rsa:2048 -nodes -subj '/O=Example/CN=Company CA' -days 3650 -keyout company.key -out company.pem
keytool="$3 -J-XX:TieredStopAtLevel=1 -noprompt -storetype JKS -storepass cassandra"
[ -f truststore.jks ] || $keytool -importcert -keystore truststore.jks -alias ca -file company.pem

$keytool -genkeypair -keystore $1.jks -alias $1 -keypass cassandra -keyalg RSA -keysize 2048 -dname CN=$1
$keytool -certreq -keystore $1.jks -alias $1 -ext SAN=IP:$2 |
  openssl x509 -req -CA company.pem -CAkey company.key -days 365 -copy_extensions copy | cat - company.pem |
  $keytool -importcert -keystore $1.jks -alias $1
`

// selfSignedScript takes the same arguments. Each certificate is its own CA.
const selfSignedScript = `
keytool="$3 -J-XX:TieredStopAtLevel=1 -noprompt -storetype JKS -storepass cassandra"
$keytool -genkeypair -keystore $1.jks -alias $1 -keypass cassandra -keyalg RSA -keysize 2048 -dname CN=$1 -validity 365 -ext SAN=IP:$2
$keytool -exportcert -rfc -keystore $1.jks -alias $1 | tee -a company.pem | $keytool -importcert -keystore truststore.jks -alias $1
`

// CompanyCA is the path of the certificates by which a client trusts the first stores of a cluster.
func (c *Cluster) CompanyCA() string { return filepath.Join(c.dir, "company.pem") }

// writeCompanyStores gives stores to the first hosts. A later one gets them from CSM.
func (c *Cluster) writeCompanyStores(h *Host) error {
	if h.Number > len(c.Datacenters) {
		return os.MkdirAll(h.Path(h.Conf+"/ssl"), 0o755)
	}

	if h.Number == 1 {
		c.createStores()
	}

	if err := h.Copy(filepath.Join(c.dir, h.Name()+".jks"), h.Conf+"/ssl/keystore.jks"); err != nil {
		return err
	}
	if c.Links == "" {
		return nil
	}
	return h.Copy(filepath.Join(c.dir, "truststore.jks"), h.Conf+"/ssl/truststore.jks")
}

// createStores makes those of all hosts at once, because a truststore may hold the certificate of each.
func (c *Cluster) createStores() {
	script, keytool := storesScript, filepath.Join(filepath.Dir(c.dist.Java), "keytool")
	if c.ClientTLS == SelfSigned {
		script = selfSignedScript
	}

	for i := range c.Datacenters {
		h := &Host{Kind: c.Kind, Number: i + 1, addressNumber: i + 1}
		thirdparty.Run(c.t, c.dir, "sh", "-ec", script, "sh", h.Name(), h.Address().String(), keytool)
	}
}
