//go:build linux

package main

// row ties the first cell of a row in docs/bench.md to the name of the figure that fills it.
type row struct{ label, figure string }

// published lists, for each part, the figures that the page shows. All others go only into the JSON file.
// Publish each quantity once: parts run minutes apart, and the machine's speed varies.
var published = map[string][]row{
	"rotation": {
		{"Renew and prove one node, median", "one node renewed and proved, median"},
		{"Move all nodes to a new root", "change of the root, to the last leaf"},
		{"Failed queries and connections during that move", "change of the root, to the last leaf: failed queries and connections"},
		{"Query latency during that move, p99", "change of the root, to the last leaf: p99 of a query"},
		{"Query latency at rest, p99", "at rest: p99 of a query"},
		{"Failed queries and connections while the old root is retired", "retire of the old root: failed queries and connections"},
	},
	"links": {
		{"Failed queries without cuts", "control: failed queries"},
		{"Failed queries with drained connections", "drained: failed queries"},
		{"Failed queries with resets, one request timeout apart", "spaced resets: failed queries"},
		{"Failed queries with resets without a pause", "unspaced resets: failed queries"},
	},
	"agent": {
		{"Resident memory of an idle agent with its reload helper", "agent and its reload helper, resident"},
		{"CPU of both", "agent, CPU"},
	},
	"handshake": {
		{"Handshakes with hybrid certificates", "handshakes/s with Cassandra, hybrid chains"},
	},
	"key-exchange": {
		{"Handshakes with the post-quantum key exchange", "Cassandra handshakes, X25519MLKEM768"},
	},
	"gateway": {
		{"Queries through the gateway", "queries/s through the gateway"},
	},
	"issue": {
		{"One certificate for a single client, median", "p50, P-384, 1 clients"},
		{"Certificates for 64 clients", "certificates/s, P-384, 64 clients"},
		{"Hybrid certificates (P-384 and ML-DSA-65)", "hybrid certificates/s, 64 clients"},
	},
	"scale": {
		{"Assess the large tenant", "CPU: assessment"},
		{"Peak resident memory", "controller's peak resident memory"},
		{"Read with 1,000 connections, p95", "read with 1000 connections, p95"},
	},
	"reads": {
		{"What expires, with 300,000 certificates, p95", "expiringItems, with 300000 certificates, p95"},
		{"Lists and views over 100 ms at p95, with 300,000 certificates", "slow routes, with 300000 certificates"},
	},
	"certificates": {
		{"RSA-4096 certificate with a prepared key, p95", "RSA-4096 certificate with a server-made key, p95"},
		{"RSA-4096 certificate without a prepared key, p95", "RSA-4096 certificate with a server-made key, none prepared, p95"},
	},
	"failover": {
		{"Leader killed, until the next certificate, median", "leader killed to next certificate, p50"},
		{"Acknowledged certificates lost", "acknowledged certificates lost"},
	},
	"regions": {
		{"Leader's region cut off, until the next certificate, median", "leader's region lost to next certificate, p50"},
	},
	"faults": {
		{"Requests answered, of those that a healthy quorum could serve", "requests answered that a healthy quorum could serve"},
	},
	"fleet": {
		{"A freeze reaches all 2,000 agents", "one command to all agents, last"},
		{"2,000 agents are back after all controllers were killed", "restart of all controllers to agents healthy, last"},
	},
	"large-fleet": {
		{"Status of 10,000 nodes, median", "status, with 10000 nodes"},
		{"Controllers' memory for each of 10,000 agents", "controllers' memory for an agent"},
		{"10,000 agents are back after all controllers were killed", "restart of all controllers to agents healthy, last"},
	},
	"large-ring": {
		{"Replace the root of 1,000 nodes", "root of 1000 simulated nodes replaced"},
		{"The controller's processor time for that", "controller's processor time for that"},
		{"Replace the root in an emergency", "emergency: root replaced"},
		{"Of that, end every old connection", "emergency: every old connection ended"},
	},
	"securing": {
		{"The whole run by rack", "securing by rack: time"},
		{"The whole run with whole racks", "securing whole racks: time"},
		{"Renew all nodes with the default pauses", "renewing all nodes at the widest safe width"},
	},
	"backup": {
		{"Start after `kill -9`", "start to ready after kill -9"},
		{"Write a backup and read it back", "backup, written and read back"},
		{"Restore on an empty machine", "restore on an empty machine"},
	},
}
