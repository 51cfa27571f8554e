// Package reconcilers keeps CSM and the Secrets of one namespace as the operator's custom resources describe them.
//
// It refuses to change a Secret or an application that another object or a person created. It holds no state: a
// Secret's annotations say what it was written from, so the operator may stop between any two steps.
package reconcilers

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cassandra-security-manager/csm/deploy/operator/objects"
	csm "github.com/cassandra-security-manager/csm/deploy/sdk/go"
)

const finalizer = objects.Group + "/cleanup"

// minAge is how long a credential is kept even if it is due. One can be due at once, for example if its CA is about to
// expire, and each write of a Secret starts another check.
const minAge = 30 * time.Second

// Settings say which objects the operator serves.
type Settings struct {
	Namespace string
	// Resync is the longest time between two checks of an object.
	Resync                      time.Duration
	CertManager, ClusterIssuers bool
}

// Cache returns what the manager must watch. It never includes the Secrets of another namespace.
func (s Settings) Cache() cache.Options {
	options := cache.Options{DefaultNamespaces: map[string]cache.Config{s.Namespace: {}}}
	if s.ClusterIssuers {
		options.ByObject = map[client.Object]cache.ByObject{
			newCertificateRequest(): {Namespaces: map[string]cache.Config{cache.AllNamespaces: {}}}}
	}
	return options
}

type operator struct {
	Settings
	csm *API
	// kube reads from the API server, not from a cache: a stale Secret would cost a certificate.
	kube      client.Client
	apiServer rest.Interface
	repeats   *repeats
}

// Register adds the reconcilers to a manager.
func Register(m manager.Manager, api *API, s Settings) error {
	kube, err := client.New(m.GetConfig(), client.Options{Scheme: m.GetScheme(), Mapper: m.GetRESTMapper()})
	if err != nil {
		return err
	}
	d, err := discovery.NewDiscoveryClientForConfig(m.GetConfig())
	if err != nil {
		return err
	}
	o := operator{csm: api, kube: kube, apiServer: d.RESTClient(), Settings: s, repeats: &repeats{}}
	if s.CertManager {
		err = builder.ControllerManagedBy(m).For(newCertificateRequest()).WithOptions(o.options()).Complete(reconcile.Func(o.syncRequest))
	}
	if s.ClusterIssuers {
		err = errors.Join(err, loop[objects.ClusterIssuerSpec]{o, o.syncClusterIssuer, nil}.register(m, "clusterissuer"))
	}
	return errors.Join(err,
		loop[objects.ClusterSpec]{o, o.syncCluster, o.deletePodRule}.register(m, "cluster"),
		loop[objects.ApplicationSpec]{o, o.syncApplication, o.deleteApplication}.register(m, "application"),
		loop[objects.BundleSpec]{o, o.syncBundle, o.revokeBundle}.register(m, "bundle"),
		loop[objects.IssuerSpec]{o, o.syncIssuer, nil}.register(m, "issuer"))
}

func (o operator) options() controller.Options {
	return controller.Options{ReconciliationTimeout: 2 * time.Minute,
		RateLimiter: workqueue.NewTypedItemExponentialFailureRateLimiter[reconcile.Request](time.Second, o.Resync)}
}

// loop is what all kinds share: the finalizer, the Ready condition and the time of the next check.
type loop[S any] struct {
	operator
	// sync does the kind's work, and fills in the status.
	sync func(context.Context, *objects.Object[S]) error
	// cleanUp runs before an object is deleted. It may be nil.
	cleanUp func(context.Context, *objects.Object[S]) error
}

func (l loop[S]) register(m manager.Manager, name string) error {
	return builder.ControllerManagedBy(m).Named(name).WithOptions(l.options()).
		For(&objects.Object[S]{}, builder.WithPredicates(predicate.GenerationChangedPredicate{})).
		Owns(&corev1.Secret{}, builder.OnlyMetadata).Complete(l)
}

func (l loop[S]) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	object := &objects.Object[S]{}
	if err := l.kube.Get(ctx, request.NamespacedName, object); err != nil {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	deleted := !object.DeletionTimestamp.IsZero()
	if deleted && !controllerutil.ContainsFinalizer(object, finalizer) {
		return reconcile.Result{}, nil
	}
	if l.cleanUp != nil && controllerutil.AddFinalizer(object, finalizer) {
		if err := l.kube.Update(ctx, object); err != nil {
			return reconcile.Result{}, err
		}
	}
	before := object.DeepCopyObject().(*objects.Object[S])
	var err error
	if !deleted {
		err = l.sync(ctx, object)
	} else if err = l.finalize(ctx, object); err == nil {
		return reconcile.Result{}, nil
	}
	meta.SetStatusCondition(&object.Status.Conditions, readyCondition(err, object.Generation))
	if !equality.Semantic.DeepEqual(before.Status, object.Status) {
		err = errors.Join(err, l.kube.Status().Patch(ctx, object, client.MergeFrom(before)))
	}
	if err != nil {
		return reconcile.Result{}, err
	}
	return reconcile.Result{RequeueAfter: nextCheck(object.Status, l.Resync, time.Now())}, nil
}

func (l loop[S]) finalize(ctx context.Context, object *objects.Object[S]) error {
	if l.cleanUp != nil {
		if err := l.cleanUp(ctx, object); err != nil {
			return err
		}
	}
	controllerutil.RemoveFinalizer(object, finalizer)
	return l.kube.Update(ctx, object)
}

func nextCheck(status objects.Status, resync time.Duration, now time.Time) time.Duration {
	if status.RenewTime == nil || status.RenewTime.Time.Before(now) {
		return resync
	}
	return min(resync, status.RenewTime.Sub(now)+time.Second)
}

// refusal is a problem that a person must solve. reason becomes the reason of the Ready condition.
type refusal struct{ reason, message string }

func (r refusal) Error() string { return r.message }

func refuse(reason, format string, args ...any) error {
	return refusal{reason, fmt.Sprintf(format, args...)}
}

func readyCondition(err error, generation int64) metav1.Condition {
	c := metav1.Condition{Type: "Ready", Status: metav1.ConditionTrue, Reason: "Synced", ObservedGeneration: generation}
	if err == nil {
		return c
	}
	c.Status, c.Reason, c.Message = metav1.ConditionFalse, "Error", fmt.Sprintf("%.2000s", err)
	if r, ok := errors.AsType[refusal](err); ok {
		c.Reason = r.reason
	} else if e, ok := errors.AsType[*csm.Error](err); ok && e.Status < 500 {
		c.Reason = "Refused"
	}
	return c
}

// statusTime rounds as the API server does, so that an unchanged time causes no write.
func statusTime(t time.Time) *metav1.Time {
	if t.IsZero() {
		return nil
	}
	return &metav1.Time{Time: t.Truncate(time.Second)}
}
