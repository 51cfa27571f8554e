"""Queries each node with the Python driver. Arguments: the only root to trust, the client's key and chain, the hosts."""
import ssl
import sys

from cassandra.cluster import Cluster

root, client, *hosts = sys.argv[1:]
context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
context.load_verify_locations(root)
context.load_cert_chain(client)

with Cluster(hosts, ssl_context=context, connect_timeout=60, control_connection_timeout=60) as cluster:
    session = cluster.connect(wait_for_all_pools=True)
    for host in cluster.metadata.all_hosts():
        session.execute("SELECT key FROM system.local", host=host, timeout=60)
    print("queried", len(cluster.metadata.all_hosts()), "nodes")
