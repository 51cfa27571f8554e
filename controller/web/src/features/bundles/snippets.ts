/** The lines that open a bundle's file, by driver. docs/guides/applications.md has the same ones. */
export function snippetsOf(file: string): Record<string, string> {
  return {
    Python: `from cassandra.cluster import Cluster

session = Cluster(cloud={"secure_connect_bundle": "${file}", "use_default_tempdir": True}).connect()`,
    Java: `// username and password are in config.json of the zip file
CqlSession session = CqlSession.builder()
    .withCloudSecureConnectBundle(Path.of("${file}"))
    .withAuthCredentials(username, password)
    .build();`,
    Node: `const { Client } = require('cassandra-driver');
const client = new Client({ cloud: { secureConnectBundle: '${file}' } });`,
    cqlsh: `unzip ${file} -d bundle && cd bundle
cqlsh --cqlshrc cqlshrc`,
  }
}
