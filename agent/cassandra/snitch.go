package cassandra

import (
	"bufio"
	"bytes"
	"net/netip"
	"path/filepath"
	"strings"

	"github.com/cassandra-security-manager/csm/agent/cassandra/snakeyaml"
	"github.com/cassandra-security-manager/csm/shared/text/clip"
)

// publicBySnitch names the class that sets the broadcast address to the host's public one, whatever cassandra.yaml says; empty when
// none does. It is Ec2MultiRegionSnitch, and addresses_config in 6.0.
func publicBySnitch(top *snakeyaml.Mapping) string {
	for key, class := range map[string]string{"endpoint_snitch": "Ec2MultiRegionSnitch",
		"addresses_config": "Ec2MultiRegionAddressConfig"} {
		if lastPart(top.Text(key, "")) == class {
			return class
		}
	}
	return ""
}

// broadcastUnset returns the broadcast address if cassandra.yaml sets none. The result is invalid if it is unknown.
func (r *reader) broadcastUnset(top *snakeyaml.Mapping) netip.Addr {
	class := publicBySnitch(top)
	if class == "" {
		return r.inst.Listen
	}
	r.add(Finding{Code: "broadcast-by-snitch", Severity: Warning,
		Line: max(top.LineOf("endpoint_snitch"), top.LineOf("addresses_config")), Blocks: verifiesNames(top),
		Message: class + " tells peers the host's public address, which cassandra.yaml does not name: a certificate would lack it",
		Remedy:  "write broadcast_address with that address into cassandra.yaml; it needs no restart, as Cassandra uses it already"})
	return netip.Addr{}
}

// verifiesNames reports whether peers refuse a certificate that lacks the address they dial.
func verifiesNames(top *snakeyaml.Mapping) bool {
	on, _ := snakeyaml.AsMapping(top.Get("server_encryption_options")).Boolean("require_endpoint_verification", false)
	return on
}

// snitch reads the data centre and rack for the simple snitch, GossipingPropertyFileSnitch and their 6.0 successors.
func (r *reader) snitch(top *snakeyaml.Mapping) {
	i := r.inst
	i.Snitch = lastPart(top.Text("endpoint_snitch", top.Text("initial_location_provider", "")))
	switch i.Snitch {
	case "SimpleSnitch", "SimpleLocationProvider":
		i.Datacenter, i.Rack = "datacenter1", "rack1"
		return
	case "GossipingPropertyFileSnitch", "RackDCFileLocationProvider":
	default:
		return
	}
	path := filepath.Join(r.dir, "cassandra-rackdc.properties")
	data, err := readBounded(path)
	if err != nil {
		r.add(Finding{Code: "no-rackdc", Severity: Info, Line: top.LineOf("endpoint_snitch"),
			Message: "datacenter and rack are not known: " + clip.Bytes(err.Error(), 1000),
			Remedy:  "put cassandra-rackdc.properties beside cassandra.yaml, readable by the agent"})
		return
	}
	p := properties(data)
	i.Datacenter, i.Rack = p["dc"], p["rack"]
}

// properties reads Java's properties as far as these files use it: one key and value a line, # and ! begin a comment.
func properties(data []byte) map[string]string {
	out := map[string]string{}
	sc := bufio.NewScanner(bytes.NewReader(data))
	for sc.Scan() {
		line := strings.TrimSpace(sc.Text())
		if line == "" || line[0] == '#' || line[0] == '!' {
			continue
		}
		if at := strings.IndexAny(line, "=:"); at > 0 {
			out[strings.TrimSpace(line[:at])] = strings.TrimSpace(line[at+1:])
		}
	}
	return out
}
