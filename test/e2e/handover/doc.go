// Package handover releases a secured ring in both ways of docs/start/hand-over.md. It then removes the controllers, and starts the
// nodes 100 days later. It runs only with CSM_TEST_FULL=1.
package handover
