SwaggerUIBundle({
  dom_id: "#browser",
  url: "/v1/openapi.json",
  validatorUrl: null, // the default sends the document's address to swagger.io
  deepLinking: true,
  filter: true,
  docExpansion: "none",
  defaultModelsExpandDepth: 0,
  showExtensions: true, // x-csm-permission
  tagsSorter: "alpha",
});
