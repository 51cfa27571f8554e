package revocation

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/jonboulle/clockwork"

	"github.com/cassandra-security-manager/csm/controller/pki/authority"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/pki/certificate"
)

// PKIHandler serves issuer certificates, revocation lists and OCSP without a login, over plain HTTP. All are signed,
// and RFC 5280, 8 warns against TLS here. The paths are /ca/{issuer}.crt, /crl/{issuer}/{shard}.crl,
// /crl/{issuer}/{shard}-delta.crl and /ocsp/{issuer}, all in DER.
func (s *Publisher) PKIHandler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /ca/{file}", s.serveCertificate)
	mux.Handle(crlRoute, listHandler(func(ctx context.Context, k crlKey) (List, error) { return s.listOf(ctx, k, false) }, s.clock))
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, responderPath) { // ServeMux would take double slashes out of base64
			s.serveResponder(w, r)
			return
		}
		mux.ServeHTTP(w, r)
	})
}

func (s *Publisher) serveCertificate(w http.ResponseWriter, r *http.Request) {
	id, ok := strings.CutSuffix(r.PathValue("file"), ".crt")
	if !ok {
		http.NotFound(w, r)
		return
	}
	i, err := s.authorities.ByPublicID(r.Context(), id)
	if err != nil {
		refuse(w, r, err)
		return
	}
	etag := `"` + certificate.Hex(certificate.Fingerprint(i.Certificate.Raw))[:24] + `"`
	send(w, r, "application/pkix-cert", i.Certificate.Raw, etag, i.CreateTime, 24*time.Hour)
}

// How long a cache may keep a list: a revocation is seen everywhere after it.
const (
	maxCRLAge   = time.Hour
	maxDeltaAge = 10 * time.Minute
)

const crlRoute = "GET /crl/{issuer}/{file}"

// listHandler serves crlRoute.
func listHandler(list func(context.Context, crlKey) (List, error), clock clockwork.Clock) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		longest := maxDeltaAge
		num, delta := strings.CutSuffix(r.PathValue("file"), authority.DeltaCRLSuffix)
		ok := delta
		if !delta {
			longest = maxCRLAge
			num, ok = strings.CutSuffix(num, authority.CRLSuffix)
		}
		shard, err := strconv.Atoi(num)
		if !ok || err != nil || strconv.Itoa(shard) != num {
			http.NotFound(w, r)
			return
		}
		l, err := list(r.Context(), crlKey{r.PathValue("issuer"), shard, delta})
		if err != nil {
			refuse(w, r, err)
			return
		}
		age := max(0, min(longest, l.NextUpdate.Sub(clock.Now())))
		w.Header().Set("Expires", l.NextUpdate.UTC().Format(http.TimeFormat))
		send(w, r, "application/pkix-crl", l.DER, l.ETag, l.ThisUpdate, age)
	}
}

// send answers conditional requests too (RFC 9110, 13).
func send(w http.ResponseWriter, r *http.Request, kind string, body []byte, etag string, modified time.Time, age time.Duration) {
	h := w.Header()
	h.Set("Content-Type", kind)
	h.Set("ETag", etag)
	h.Set("Cache-Control", fmt.Sprintf("public, max-age=%d, no-transform", int(age.Seconds())))
	http.ServeContent(w, r, "", modified, strings.NewReader(string(body)))
}

func refuse(w http.ResponseWriter, r *http.Request, err error) {
	f := fault.From(err)
	if f.Code == fault.NotFound {
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Cache-Control", "no-store")
	http.Error(w, f.Reason, f.Code.HTTPStatus())
}
