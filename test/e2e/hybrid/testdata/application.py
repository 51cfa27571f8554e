# Writes and reads a row by the cluster of the snippet above.
import sys

session = cluster.connect("clients")
session.execute("INSERT INTO rows (client, value) VALUES (%s, %s)", sys.argv[1:3])
print("read", session.execute("SELECT value FROM rows WHERE client = %s", sys.argv[1:2]).one().value)
cluster.shutdown()
