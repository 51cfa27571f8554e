package reconcilers

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cassandra-security-manager/csm/deploy/operator/objects"
)

// checksumAnnotation covers a Secret's credential and what it was requested with. It is written with the credential.
const checksumAnnotation = objects.Group + "/checksum"

// secret is the Secret of one object. Entries and annotations that others add to it are kept.
type secret struct {
	kube   client.Client
	stored *corev1.Secret
}

// openSecret reads an object's Secret, or prepares a new one. It refuses a Secret that the object does not own.
func (o operator) openSecret(ctx context.Context, owner client.Object, name string, kind corev1.SecretType) (*secret, error) {
	s := &secret{o.kube, &corev1.Secret{}}
	err := o.kube.Get(ctx, client.ObjectKey{Namespace: owner.GetNamespace(), Name: name}, s.stored)
	if apierrors.IsNotFound(err) {
		s.stored = &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: owner.GetNamespace(), Name: name}, Type: kind}
		return s, controllerutil.SetControllerReference(owner, s.stored, o.kube.Scheme())
	}
	if err == nil && !metav1.IsControlledBy(s.stored, owner) {
		err = refuse("SecretTaken", "the Secret %s does not belong to this object; delete it, or choose another secretName", name)
	}
	return s, err
}

// checksum hashes a request together with the named entries.
func checksum(request any, data map[string][]byte, keys []string) string {
	parts := []any{request}
	for _, key := range keys {
		parts = append(parts, data[key])
	}
	text, _ := json.Marshal(parts) // requests are plain data
	return fmt.Sprintf("%x", sha256.Sum256(text))
}

// holds reports whether the named entries are as the operator wrote them for this request.
func (s *secret) holds(request any, keys []string) bool {
	return s.stored.Annotations[checksumAnnotation] == checksum(request, s.stored.Data, keys)
}

// checkWritable tries a write without effect, so that a Secret that cannot be written costs no credential.
func (s *secret) checkWritable(ctx context.Context, keys []string) error {
	placeholders := map[string][]byte{}
	for _, key := range keys {
		placeholders[key] = []byte("-")
	}
	return save(ctx, client.NewDryRunClient(s.kube), s.with(placeholders))
}

// write sets entries, and removes those whose value is nil. If sum is not empty, it becomes the checksum.
func (s *secret) write(ctx context.Context, data map[string][]byte, sum string) error {
	next := s.with(data)
	if sum != "" {
		metav1.SetMetaDataAnnotation(&next.ObjectMeta, checksumAnnotation, sum)
	}
	if equality.Semantic.DeepEqual(next, s.stored) {
		return nil
	}
	if err := save(ctx, s.kube, next); err != nil {
		return err
	}
	log.FromContext(ctx).Info("wrote the Secret", "secret", next.Name)
	return nil
}

func (s *secret) with(data map[string][]byte) *corev1.Secret {
	next := s.stored.DeepCopy()
	if next.Data == nil {
		next.Data = map[string][]byte{}
	}
	maps.Copy(next.Data, data)
	maps.DeleteFunc(next.Data, func(key string, _ []byte) bool { value, ours := data[key]; return ours && value == nil })
	return next
}

func save(ctx context.Context, kube client.Client, s *corev1.Secret) error {
	if s.ResourceVersion == "" {
		return kube.Create(ctx, s)
	}
	return kube.Update(ctx, s)
}
