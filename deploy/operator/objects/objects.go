// Package objects defines the operator's custom resources. Their schemas are in deploy/helm/csm-operator/crds.
package objects

import (
	"encoding/json"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Group is the API group, and the prefix of the operator's annotations.
const Group = "cassandra-security-manager.github.io"

// The kinds that a CertificateRequest can name in its issuerRef.
const (
	IssuerKind        = "CSMIssuer"
	ClusterIssuerKind = "CSMClusterIssuer"
)

// ClusterSpec describes a Cassandra cluster. The Secret gets its trust anchors.
type ClusterSpec struct {
	Authority     string `json:"authority"`
	CassandraName string `json:"cassandraName,omitempty"`
	SecretName    string `json:"secretName"`
	Pods          *Pods  `json:"pods,omitempty"`
}

// Pods says which pods of the object's namespace join a cluster as its nodes.
type Pods struct {
	Rule           string   `json:"rule"`
	ServiceAccount string   `json:"serviceAccount"`
	Domain         string   `json:"domain,omitempty"`
	Networks       []string `json:"networks"`
	PodPrefix      string   `json:"podPrefix,omitempty"`
	Services       []string `json:"services,omitempty"`
}

// ApplicationSpec describes an application. The Secret, if one is named, gets a key and a certificate for it.
type ApplicationSpec struct {
	Authority  string   `json:"authority"`
	Owners     []string `json:"owners,omitempty"`
	DNS        []string `json:"dns,omitempty"`
	IPs        []string `json:"ips,omitempty"`
	Template   string   `json:"template,omitempty"`
	Validity   string   `json:"validity,omitempty"`
	SecretName string   `json:"secretName,omitempty"`
	Keystores  bool     `json:"keystores,omitempty"`

	ReaperKeystores bool `json:"reaperKeystores,omitempty"`
}

// BundleSpec describes a Secure Connect Bundle, which the Secret gets.
type BundleSpec struct {
	Application string `json:"application"`
	Cluster     string `json:"cluster"`
	Keyspace    string `json:"keyspace,omitempty"`
	Datacenter  string `json:"datacenter,omitempty"`
	Validity    string `json:"validity,omitempty"`
	SecretName  string `json:"secretName"`
}

// IssuerSpec says how cert-manager's requests are signed.
type IssuerSpec struct {
	Authority string `json:"authority"`
	Template  string `json:"template,omitempty"`
}

// ClusterIssuerSpec is an IssuerSpec for the requests of all namespaces.
type ClusterIssuerSpec IssuerSpec

// Status is the status of every kind.
type Status struct {
	Conditions []metav1.Condition `json:"conditions,omitempty"`
	// Resource is the full name of what the object stands for in CSM.
	Resource string `json:"resource,omitempty"`
	// PodRule is the full name of the pod rule that a CSMCluster maintains.
	PodRule string `json:"podRule,omitempty"`
	// ExpireTime and RenewTime are those of the credential in the Secret.
	ExpireTime *metav1.Time `json:"expireTime,omitempty"`
	RenewTime  *metav1.Time `json:"renewTime,omitempty"`
}

// Object is a custom resource with the spec S.
type Object[S any] struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitzero"`

	Spec   S      `json:"spec"`
	Status Status `json:"status,omitzero"`
}

// List is a list of custom resources.
type List[S any] struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitzero"`

	Items []Object[S] `json:"items"`
}

// The kinds.
type (
	Cluster       = Object[ClusterSpec]
	Application   = Object[ApplicationSpec]
	Bundle        = Object[BundleSpec]
	Issuer        = Object[IssuerSpec]
	ClusterIssuer = Object[ClusterIssuerSpec]
)

// DeepCopyObject implements runtime.Object.
func (o *Object[S]) DeepCopyObject() runtime.Object { return clone(o) }

// DeepCopyObject implements runtime.Object.
func (l *List[S]) DeepCopyObject() runtime.Object { return clone(l) }

// clone copies through JSON, which saves a code generator. The objects are small and few.
func clone[T any](original *T) *T {
	copied := new(T)
	text, err := json.Marshal(original)
	if err == nil {
		err = json.Unmarshal(text, copied)
	}
	if err != nil {
		panic(err) // every field is plain data
	}
	return copied
}

// AddToScheme registers the kinds.
func AddToScheme(s *runtime.Scheme) {
	register[ClusterSpec](s, "CSMCluster")
	register[ApplicationSpec](s, "CSMApplication")
	register[BundleSpec](s, "CSMBundle")
	register[IssuerSpec](s, IssuerKind)
	register[ClusterIssuerSpec](s, ClusterIssuerKind)
	metav1.AddToGroupVersion(s, version)
}

var version = schema.GroupVersion{Group: Group, Version: "v1alpha1"}

func register[S any](s *runtime.Scheme, kind string) {
	s.AddKnownTypeWithName(version.WithKind(kind), &Object[S]{})
	s.AddKnownTypeWithName(version.WithKind(kind+"List"), &List[S]{})
}
