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

// CompanyCA is the path of the CA that signed the first stores of a cluster with CompanyTLS.
func (c *Cluster) CompanyCA() string { return filepath.Join(c.dir, "company.pem") }

// writeCompanyStores gives stores to the first hosts. A later one gets them from CSM.
func (c *Cluster) writeCompanyStores(h *Host) error {
	if h.Number > len(c.Datacenters) {
		return os.MkdirAll(h.Path(h.Conf+"/ssl"), 0o755)
	}

	keytool := filepath.Join(filepath.Dir(c.dist.Java), "keytool")
	thirdparty.Run(c.t, c.dir, "sh", "-ec", storesScript, "sh", h.Name(), h.Address().String(), keytool)

	if err := h.Copy(filepath.Join(c.dir, h.Name()+".jks"), h.Conf+"/ssl/keystore.jks"); err != nil {
		return err
	}
	return h.Copy(filepath.Join(c.dir, "truststore.jks"), h.Conf+"/ssl/truststore.jks")
}
