package reportapi

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"mime"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/cassandra-security-manager/csm/controller/ops/report"
	"github.com/cassandra-security-manager/csm/controller/platform/rest"
)

type fileRequest struct {
	TenantPath
	rest.Read
	File string `path:"file" maxLength:"63" example:"report-1842"`
}

type download struct {
	ContentType string `header:"Content-Type"`
	Disposition string `header:"Content-Disposition"`
	Body        []byte
}

func (s *api) fileRoutes() {
	const one = "reportFiles/{file}"
	s.Kind("reportFiles", func(ctx context.Context, name string) (any, error) { return s.reports.File(ctx, name) })
	rest.Handle(s.API, s.Watchable(get("listReportFiles", "reportFiles", "List the files of reports, newest first")), "reportFile:list",
		s.listFiles)
	rest.Handle(s.API, get("getReportFile", one, "Describe the file of a report"), "reportFile:get", s.getFile)
	op := get("downloadReportFile", one+":download", "Download the file of a report")
	op.Responses = map[string]*huma.Response{"200": {Description: "the file, with the media type of its format",
		Content: map[string]*huma.MediaType{"*/*": {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}}}}}
	rest.Handle(s.API, op, "reportFile:get", s.download)
}

func (s *api) listFiles(ctx context.Context, in *struct {
	TenantPath
	rest.List
}) (*rest.PageOutput[report.ReportFile], error) {
	all, err := s.reports.Files(ctx, in.Tenant)
	all = slices.DeleteFunc(all, s.reports.Lost)
	err = cmp.Or(rest.PlainList(in.List, "report files"), s.checkTenant(ctx, in.Tenant), err)
	return rest.Listed(ctx, s.API, in.List, all, err, func(f report.ReportFile) report.ReportFile { return f }, newestFirst)
}

// newestFirst returns the key by which files are sorted and paged.
func newestFirst(f report.ReportFile) string {
	return fmt.Sprintf("%019d %s", math.MaxInt64-f.CreateTime.UnixMilli(), f.Name)
}

func (s *api) getFile(ctx context.Context, _ *fileRequest) (*rest.Body[report.ReportFile], error) {
	f, err := s.reports.File(ctx, rest.Target(ctx))
	return &rest.Body[report.ReportFile]{Body: f}, err
}

func (s *api) download(ctx context.Context, _ *fileRequest) (*download, error) {
	f, data, err := s.reports.Download(ctx, rest.Target(ctx))
	return &download{report.MediaTypes[f.Format], mime.FormatMediaType("attachment", map[string]string{"filename": f.FileName}), data}, err
}
