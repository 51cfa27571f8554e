package agentapi

var (
	AdmitUnary  = (*Server).admitUnary
	AdmitStream = (*Server).admitStream
	AnchorFor   = (*Server).anchorFor
)
