// Package nodestatus holds what a running agent publishes about itself in its state folder, the status file and the
// metrics, and judges that status for csm-agent status and doctor.
package nodestatus
