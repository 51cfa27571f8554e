// Command managementapi stands in for the port of the Management API for Apache Cassandra, which no test can run. Like that
// program, it demands a client certificate if it has a CA, and otherwise answers anyone. Its only command starts Cassandra.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"net/http"
	"os"
	"time"
)

func main() { log.Fatal(serve()) }

func serve() error {
	for path, answer := range map[string]string{"/api/v0/probes/liveness": "OK", "/api/v0/metadata/versions/release": "5.0.8"} {
		http.HandleFunc("GET "+path, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, answer) })
	}
	http.HandleFunc("POST /api/v0/lifecycle/start", func(w http.ResponseWriter, _ *http.Request) {
		if err := os.WriteFile("/config/started", nil, 0o600); err != nil { // Cassandra's container waits for this file
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	server := &http.Server{Addr: ":8080", ReadHeaderTimeout: time.Minute}

	folder := os.Getenv("CERTIFICATES")
	if folder == "" {
		return server.ListenAndServe()
	}

	ca, err := os.ReadFile(folder + "/ca.crt")
	if err != nil {
		return fmt.Errorf("read the CA: %w", err)
	}
	server.TLSConfig = &tls.Config{ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: x509.NewCertPool()}
	server.TLSConfig.ClientCAs.AppendCertsFromPEM(ca)

	return server.ListenAndServeTLS(folder+"/tls.crt", folder+"/tls.key")
}
