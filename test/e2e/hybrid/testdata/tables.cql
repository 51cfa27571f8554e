CREATE KEYSPACE clients WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
CREATE TABLE clients.rows (client text PRIMARY KEY, value text);
