package bundleapi

import (
	"cmp"
	"context"
	"mime"
	"net"
	"net/http"
	"time"

	"github.com/cassandra-security-manager/csm/controller/apps/bundle/bundlefile"
	"github.com/cassandra-security-manager/csm/controller/apps/bundle/lifecycle"
	"github.com/cassandra-security-manager/csm/controller/fleet/certificates/bundle"
	"github.com/cassandra-security-manager/csm/controller/platform/plan"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
	"github.com/cassandra-security-manager/csm/shared/fault"
	"github.com/cassandra-security-manager/csm/shared/resource"
)

// linkPath takes its token in the query, because the request log holds paths.
const linkPath = "/downloads/bundle"

// BundleFile is the file of one version of a bundle.
type BundleFile struct {
	Bundle   string `json:"bundle" example:"tenants/default/bundles/orders-prod-eu"`
	Version  uint32 `json:"version"`
	FileName string `json:"fileName" example:"secure-connect-orders-prod-eu.zip"`
	Archive  []byte `json:"archive,omitempty" doc:"the zip file; absent in a dry run"`
}

// DownloadBundleBody asks for the file of a bundle.
type DownloadBundleBody struct {
	Version uint32 `json:"version,omitempty" doc:"default: the newest version that works"`
}

// LinkBundleBody asks for a link to the newest version of a bundle.
type LinkBundleBody struct {
	Lifetime string `json:"lifetime,omitempty" maxLength:"32" example:"1h" doc:"default: 1h. It ends with the deadline of the download at the latest"`
}

// BundleLink downloads a bundle once.
type BundleLink struct {
	Path       string    `json:"path,omitempty" example:"/downloads/bundle?token=TOKEN" doc:"GET it from any controller, without a login; it is a secret"`
	ExpireTime time.Time `json:"expireTime,omitzero"`
}

// downloadable returns a bundle whose file the caller may have. A temporary bundle is for its holder alone.
func (s *api) downloadable(ctx context.Context, name string) (bundle.Bundle, error) {
	b, err := s.latest(ctx, "bundle:download", name)
	if err == nil && b.Temporary() && !holds(ctx, b) {
		err = fault.New(fault.Refused, "not-the-holder", "only %s can download the temporary bundle %s", b.Owner, resource.Last(name)).
			Do("request your own access with `csm db access request`")
	}
	return b, err
}

func (s *api) download(ctx context.Context, in *struct {
	BundlePath
	rest.Created
	Body DownloadBundleBody
}) (*rest.Body[BundleFile], error) {
	b, err := s.downloadable(ctx, in.name())
	if err != nil {
		return nil, err
	}
	out := BundleFile{Bundle: b.Name, Version: cmp.Or(in.Body.Version, b.Current().Number), FileName: bundlefile.FileName(in.Bundle)}
	out.Archive, err = s.bundles.Download(ctx, b.Name, out.Version, rest.Actor(ctx))
	return &rest.Body[BundleFile]{Body: out}, rest.Effect(err)
}

func (s *api) link(ctx context.Context, in *struct {
	BundlePath
	rest.Created
	Body LinkBundleBody
}) (*rest.Body[BundleLink], error) {
	b, err := s.downloadable(ctx, in.name())
	if err != nil {
		return nil, err
	}
	lifetime, err := rest.Span("lifetime", in.Body.Lifetime)
	if err != nil {
		return nil, err
	}
	token, end, err := s.bundles.Link(ctx, b, cmp.Or(lifetime, time.Hour), rest.Actor(ctx))
	if err != nil {
		return &rest.Body[BundleLink]{}, rest.Effect(err)
	}
	return &rest.Body[BundleLink]{Body: BundleLink{Path: linkPath + "?token=" + token, ExpireTime: end}}, nil
}

func (s *api) describeDownload(ctx context.Context, c *rest.Call, p *plan.Plan) error {
	b, err := s.downloadable(ctx, c.Name)
	if err != nil {
		return err
	}
	v := b.Current()
	if c.Operation == "downloadBundle" {
		if v, err = b.Version(cmp.Or(rest.BodyOf[DownloadBundleBody](c).Version, v.Number)); err != nil {
			return err
		}
	}
	if v.ClientKey || b.Temporary() { // no key leaves, or a second person has already approved
		p.Action = ""
	}
	p.Version = v.Role
	p.Add("version %d can be downloaded once, and the controllers then delete their copy", v.Number)
	return b.CheckDownload(v, s.Clock.Now())
}

// linkHandler serves the links that linkBundle makes.
func linkHandler(s *lifecycle.Service) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet { // the pattern also matches HEAD, which must not use the link up
			w.Header().Set("Allow", http.MethodGet)
			w.WriteHeader(http.StatusMethodNotAllowed)
			return
		}
		source, _, _ := net.SplitHostPort(r.RemoteAddr)
		name, archive, err := s.DownloadByLink(r.Context(), r.URL.Query().Get("token"), source)
		if f := fault.From(err); f != nil && f.Code == fault.Internal {
			s.Logger.Error("failed to serve a bundle's link", "bundle", name, "error", err)
			http.Error(w, "internal controller error", f.Code.HTTPStatus())
			return
		} else if f != nil {
			http.Error(w, f.Message+"\n"+f.Remedy, f.Code.HTTPStatus())
			return
		}
		w.Header().Set("Content-Type", "application/zip")
		w.Header().Set("Content-Disposition",
			mime.FormatMediaType("attachment", map[string]string{"filename": bundlefile.FileName(resource.Last(name))}))
		_, _ = w.Write(archive) // the client has gone if this fails
	})
}
