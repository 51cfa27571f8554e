// Package consensus runs the quorum of controllers: raft and its log, the TLS port between controllers, membership,
// leadership, write forwarding and linearizable reads.
//
// It owns raft/ and snapshots/ in the data folder, the members table and the join tokens. It knows nothing about PKI or
// the commands that it carries. It refuses to start on a log that lost or changed acknowledged entries. It refuses
// controllers whose keys are not in the members table. It stops a leader from timestamping writes with a clock that
// disagrees with the majority.
//
// To start a controller, call Prepare, state.Open and Open, in that order. The first controller calls BootstrapSingle
// instead of Open. Later controllers call Join first.
package consensus
