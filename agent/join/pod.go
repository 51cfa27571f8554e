package join

import (
	"encoding/base64"
	"encoding/json"
	"strings"

	"github.com/cassandra-security-manager/csm/shared/fault"
)

// Kubernetes is the method that joins with a pod's service account token.
const Kubernetes = "kubernetes"

// PodUID returns the UID of the pod that the token in file is bound to. It does not verify the token; the controllers do.
func PodUID(file string) (string, error) {
	var claims struct {
		Kubernetes struct{ Pod struct{ UID string } } `json:"kubernetes.io"`
	}
	token, err := readEvidence(Options{EvidenceFile: file})
	defer clear(token)
	if parts := strings.Split(string(token), "."); len(parts) == 3 {
		if payload, err := base64.RawURLEncoding.DecodeString(parts[1]); err == nil && json.Unmarshal(payload, &claims) == nil &&
			claims.Kubernetes.Pod.UID != "" {
			return claims.Kubernetes.Pod.UID, nil
		}
	}
	f := fault.New(fault.Invalid, "no-token", "%s holds no service account token of a pod", file)
	if err != nil {
		f = fault.New(fault.Invalid, "no-token", "the service account token %s cannot be read", file)
	}
	return "", f.Do("mount a projected serviceAccountToken with audience csm-agent, and name its file in join.file")
}
