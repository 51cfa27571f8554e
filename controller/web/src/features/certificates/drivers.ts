export interface Driver {
  label: string
  /** The driver reads PKCS#12 stores. The others read PEM files. */
  keystore?: boolean
  /** Where the configuration goes. */
  place: string
  configuration: (password: string) => string
}

export const drivers = {
  java: {
    label: 'Java',
    keystore: true,
    place: 'application.conf',
    configuration: (password) => `datastax-java-driver.advanced.ssl-engine-factory {
  class = DefaultSslEngineFactory
  hostname-validation = true
  keystore-path = keystore.p12
  keystore-password = "${password}"
  truststore-path = truststore.p12
  truststore-password = "${password}"
}`,
  },
  python: {
    label: 'Python',
    place: 'your program',
    configuration: () => `import ssl
from cassandra.cluster import Cluster

tls = ssl.create_default_context(cafile="ca.pem")
tls.load_cert_chain("certificate.pem", "key.pem")
session = Cluster(["NODE_ADDRESS"], ssl_context=tls).connect()`,
  },
  go: {
    label: 'Go',
    place: 'your program',
    configuration: () => `cluster := gocql.NewCluster("NODE_ADDRESS")
cluster.SslOpts = &gocql.SslOptions{
	CertPath:               "certificate.pem",
	KeyPath:                "key.pem",
	CaPath:                 "ca.pem",
	EnableHostVerification: true,
}`,
  },
  node: {
    label: 'Node.js',
    place: 'your program',
    configuration: () => `const client = new cassandra.Client({
  contactPoints: ['NODE_ADDRESS'],
  localDataCenter: 'DATA_CENTRE',
  sslOptions: {
    cert: fs.readFileSync('certificate.pem'),
    key: fs.readFileSync('key.pem'),
    ca: fs.readFileSync('ca.pem'),
    rejectUnauthorized: true,
  },
})`,
  },
} satisfies Record<string, Driver>
