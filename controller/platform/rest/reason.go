package rest

// ReasonBody holds the reason for a request.
type ReasonBody struct {
	Reason string `json:"reason,omitempty" maxLength:"1024" doc:"for the audit entry"`
}
