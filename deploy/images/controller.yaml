# Set name, region and advertise as CSM_NAME, CSM_REGION and CSM_ADVERTISE, or mount your own file here.
# The health check asks the metrics port.
metrics: ":9644"
