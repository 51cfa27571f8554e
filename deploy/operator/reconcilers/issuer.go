package reconcilers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cassandra-security-manager/csm/deploy/operator/objects"
	csm "github.com/cassandra-security-manager/csm/deploy/sdk/go"
	"github.com/cassandra-security-manager/csm/deploy/sdk/go/option"
)

func (o operator) syncIssuer(ctx context.Context, i *objects.Issuer) error {
	i.Status.Resource = o.csm.name("authorities/" + i.Spec.Authority)
	return o.csm.get(ctx, i.Status.Resource, nil)
}

func (o operator) syncClusterIssuer(ctx context.Context, i *objects.ClusterIssuer) error {
	i.Status.Resource = o.csm.name("authorities/" + i.Spec.Authority)
	return o.csm.get(ctx, i.Status.Resource, nil)
}

// serves reports whether a request is for this operator. A CSMIssuer of another namespace has its own operator and login.
func (s Settings) serves(r *certificateRequest) bool {
	ref := r.Spec.IssuerRef
	return ref.Group == objects.Group &&
		(ref.Kind == objects.IssuerKind && r.Namespace == s.Namespace || ref.Kind == objects.ClusterIssuerKind && s.ClusterIssuers)
}

func (o operator) issuerOf(ctx context.Context, r *certificateRequest) (objects.IssuerSpec, error) {
	if r.Spec.IssuerRef.Kind == objects.ClusterIssuerKind {
		var issuer objects.ClusterIssuer
		err := o.kube.Get(ctx, client.ObjectKey{Name: r.Spec.IssuerRef.Name}, &issuer)
		return objects.IssuerSpec(issuer.Spec), err
	}
	var issuer objects.Issuer
	err := o.kube.Get(ctx, client.ObjectKey{Namespace: r.Namespace, Name: r.Spec.IssuerRef.Name}, &issuer)
	return issuer.Spec, err
}

// certificateRequest is the part of cert-manager's CertificateRequest that an issuer needs. Its Go module is too large
// to import for one type.
type certificateRequest struct {
	metav1.ObjectMeta `json:"metadata"`

	Spec struct {
		Request   []byte           `json:"request"`
		Duration  *metav1.Duration `json:"duration"`
		IsCA      bool             `json:"isCA"`
		Usages    []string         `json:"usages"`
		IssuerRef struct {
			Group string `json:"group"`
			Kind  string `json:"kind"`
			Name  string `json:"name"`
		} `json:"issuerRef"`
	} `json:"spec"`
	Status struct {
		Conditions  []metav1.Condition `json:"conditions,omitempty"`
		Certificate []byte             `json:"certificate,omitempty"`
		CA          []byte             `json:"ca,omitempty"`
		FailureTime *metav1.Time       `json:"failureTime,omitempty"`
	} `json:"status"`
}

func newCertificateRequest() *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{"apiVersion": "cert-manager.io/v1", "kind": "CertificateRequest"}}
}

// syncRequest follows cert-manager's contract for external issuers: it signs only an approved request, and its reasons
// Issued, Denied and Failed are final.
func (o operator) syncRequest(ctx context.Context, key reconcile.Request) (none reconcile.Result, err error) {
	object := newCertificateRequest()
	if err := o.kube.Get(ctx, key.NamespacedName, object); err != nil {
		return none, client.IgnoreNotFound(err)
	}
	var r certificateRequest
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &r); err != nil {
		return none, reconcile.TerminalError(err)
	}
	if !o.serves(&r) || len(r.Status.Certificate) > 0 || r.Status.FailureTime != nil {
		return none, nil
	}
	ready := metav1.Condition{Type: "Ready", Status: metav1.ConditionFalse, Reason: "Pending"}
	var retry error
	if meta.IsStatusConditionTrue(r.Status.Conditions, "Denied") {
		ready.Reason, ready.Message, r.Status.FailureTime = "Denied", "the request was denied", new(metav1.Now())
	} else if !meta.IsStatusConditionTrue(r.Status.Conditions, "Approved") {
		ready.Message = "the request is not approved yet"
	} else if err := o.sign(ctx, &r); err == nil {
		ready.Status, ready.Reason, ready.Message = metav1.ConditionTrue, "Issued", "CSM issued the certificate"
	} else if ready.Message = fmt.Sprintf("%.2000s", err); isFinal(err) {
		ready.Reason, r.Status.FailureTime = "Failed", new(metav1.Now())
	} else {
		retry = err
	}
	if !meta.SetStatusCondition(&r.Status.Conditions, ready) {
		return none, retry
	}
	return none, errors.Join(retry, o.writeRequestStatus(ctx, object, &r))
}

// writeRequestStatus leaves the approver's conditions exactly as they are, because cert-manager's webhook refuses a change.
func (o operator) writeRequestStatus(ctx context.Context, object *unstructured.Unstructured, r *certificateRequest) error {
	status, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&r.Status)
	if err != nil {
		return err
	}
	isReady := func(c any) bool { fields, _ := c.(map[string]any); return fields["type"] == "Ready" }
	ours := status["conditions"].([]any)
	theirs, _, _ := unstructured.NestedSlice(object.Object, "status", "conditions")
	status["conditions"] = append(slices.DeleteFunc(theirs, isReady), ours[slices.IndexFunc(ours, isReady)])
	object.Object["status"] = status
	return o.kube.Status().Update(ctx, object)
}

// certManagerDuration is the lifetime that cert-manager documents for a Certificate without a duration.
const certManagerDuration = "2160h"

func (o operator) sign(ctx context.Context, r *certificateRequest) error {
	if err := o.repeats.check(r, time.Now()); err != nil {
		return err
	}
	profile, err := profileFor(r.Spec.Usages, r.Spec.IsCA)
	if err != nil {
		return err
	}
	issuer, err := o.issuerOf(ctx, r)
	if err != nil {
		return err
	}
	anchors, err := o.csm.anchors(ctx, issuer.Authority)
	if err != nil {
		return err
	}
	request := issueRequest{CSR: string(r.Spec.Request), Authority: issuer.Authority, Template: cmp.Or(issuer.Template, profile)}
	if r.Spec.Duration != nil {
		request.Validity = r.Spec.Duration.Duration.String()
	} else {
		request.PreferredValidity = certManagerDuration
	}

	// With this key, a repeat after a failed write of the status gets the same certificate.
	var issued certificate
	err = o.csm.post(ctx, o.csm.name("certificates:issue"), request, &issued, option.IdempotencyKey(string(r.UID)),
		option.Reason("CertificateRequest in namespace "+r.Namespace))
	if err != nil {
		return err
	}

	o.repeats.record(r, time.Now(), issued.NotAfter)
	r.Status.Certificate, r.Status.CA = []byte(issued.Chain), anchors
	return nil
}

// profileFor returns the built-in template for cert-manager's key usages. Without an extended usage, a certificate of
// cert-manager serves both ends of a connection.
func profileFor(usages []string, isCA bool) (string, error) {
	if isCA {
		return "", refuse(unsupported, "CSM does not sign CA certificates for cert-manager; remove isCA")
	}
	for _, usage := range usages {
		if !slices.Contains([]string{"digital signature", "signing", "key encipherment", "server auth", "client auth"}, usage) {
			return "", refuse(unsupported, "CSM signs only certificates for TLS; remove the usage %q", usage)
		}
	}
	if slices.Contains(usages, "client auth") && !slices.Contains(usages, "server auth") {
		return "application", nil
	}
	return "server", nil
}

const unsupported = "Unsupported"

// isFinal reports whether the same request would be refused again.
func isFinal(err error) bool {
	if e, ok := errors.AsType[*csm.Error](err); ok {
		return slices.Contains([]int64{http.StatusBadRequest, http.StatusForbidden, http.StatusUnprocessableEntity}, e.Status)
	}
	r, ok := errors.AsType[refusal](err)
	return ok && r.reason == unsupported
}
