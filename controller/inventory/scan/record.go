package scan

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	clusterv1 "github.com/cassandra-security-manager/csm/protocol/cluster/v1"
	"github.com/cassandra-security-manager/csm/shared/cassandra/probe"
)

// maxChain and maxChainBytes bound the certificates that are stored of one port.
const (
	maxChain      = 10
	maxChainBytes = 64 << 10
)

// Record is the stored form of a result.
type Record struct {
	probe.Result
	// Positions lists the certificates of each chain. A stored record without positions has one chain.
	Positions [][]int `json:"positions,omitempty"`
	// Missed says why the last run could not confirm the result. MissedSince is the first run that had this reason.
	Missed      string    `json:"missed,omitempty"`
	MissedSince time.Time `json:"missedSince,omitzero"`
	// Gone replaces a result that has ended, until an assessment has had time to resolve its findings.
	Gone bool `json:"gone,omitempty"`
}

// IsLeaf reports whether the port has the key of the certificate at a position.
func (r Record) IsLeaf(position int) bool {
	return position == 0 || slices.ContainsFunc(r.Positions, func(chain []int) bool { return chain[0] == position })
}

// newRecord keeps the start of each chain, as far as it is readable and within the bounds. It returns each certificate once.
func newRecord(result probe.Result) (r Record, served []*clusterv1.ServedCertificate) {
	r.Result = result
	size := 0
	for _, chain := range result.Chains() {
		var positions []int
		for i, der := range chain {
			at := slices.IndexFunc(served, func(s *clusterv1.ServedCertificate) bool { return bytes.Equal(s.Der, der) })
			if i == maxChain || at < 0 && (len(served) == maxChain || size+len(der) > maxChainBytes) {
				r.AllKeyTypes, r.Problem = false, fmt.Sprintf("the chain is too large; %d of its %d certificates are kept", i, len(chain))
				break
			}
			c, err := probe.ParseCertificate(der)
			if err != nil {
				r.AllKeyTypes, r.Problem = false, fmt.Sprintf("certificate %d of the chain is unreadable: %.200v", i+1, err)
				break
			}
			if at < 0 {
				at, size = len(served), size+len(der)
				served = append(served, &clusterv1.ServedCertificate{Der: der, NotAfterMs: c.NotAfter.UnixMilli()})
			}
			positions = append(positions, at)
		}
		if positions != nil {
			r.Positions = append(r.Positions, positions)
		}
	}
	return r, served
}

func (r Record) encode(host, address string, served []*clusterv1.ServedCertificate) *clusterv1.ScannedEndpoint {
	result, _ := json.Marshal(r) // texts, numbers and a recent time
	return &clusterv1.ScannedEndpoint{Host: host, Address: address, Result: result, Chain: served}
}
