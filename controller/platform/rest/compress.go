package rest

import (
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humachi"
	"github.com/klauspost/compress/gzhttp"
)

// Compressed makes an operation compress its answers for clients that accept that. It is for large answers that are read often.
// They must hold no secret, because the compressed length would tell something about it.
func Compressed(op huma.Operation) huma.Operation {
	op.Middlewares = append(op.Middlewares, func(ctx huma.Context, next func(huma.Context)) {
		answer := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			next(humachi.NewContext(ctx.Operation(), r, w))
		})

		r, w := humachi.Unwrap(ctx)
		gzhttp.GzipHandler(answer).ServeHTTP(w, r.WithContext(ctx.Context()))
	})
	return op
}
