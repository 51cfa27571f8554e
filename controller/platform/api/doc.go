// Package api holds the types of the REST API as csm sends and reads them. Package op holds the operations.
//
// Both are generated from the OpenAPI document by `make generate`, so that csm links no part of the controller and a
// request that the API does not have does not compile.
package api
