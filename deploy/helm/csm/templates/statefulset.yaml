apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-config
  labels: {{- include "csm.labels" . | nindent 4 }}
data:
  controller.yaml: | {{- include "csm.config" . | nindent 4 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "csm.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ .Values.replicas }}
  # After a full stop no controller is ready until a majority runs.
  podManagementPolicy: Parallel
  minReadySeconds: 10
  selector:
    matchLabels: {{- include "csm.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{ merge (include "csm.labels" . | fromYaml) (.Values.podLabels | default dict) | toJson }}
      annotations: {{ merge (dict "checksum/config" (include "csm.config" . | sha256sum)) .Values.podAnnotations | toJson }}
    spec:
      serviceAccountName: {{ .Release.Name }}
      # Only the init container gets a token, because the token can read the administrator's Secret.
      automountServiceAccountToken: false
      # The variables of a Service named csm-… could collide with the controller's CSM_* settings.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
        fsGroupChangePolicy: OnRootMismatch
        {{- range $key, $value := .Values.podSecurityContext }}
        {{ $key }}: {{ toJson $value }}
        {{- end }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      {{- if .Values.affinity }}
      affinity: {{ toJson .Values.affinity }}
      {{- else }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
            - weight: 100
              podAffinityTerm:
                topologyKey: {{ . }}
                labelSelector:
                  matchLabels: {{- include "csm.labels" $ | nindent 20 }}
            {{- end }}
      {{- end }}
      initContainers:
        - name: bootstrap
          args:
            - bootstrap
            - --config=/etc/csm/controller.yaml
            - --first={{ if not .Values.join }}{{ .Release.Name }}-0{{ end }}
            - --config-map={{ .Release.Name }}-system
            - --secret={{ .Release.Name }}-admin
            - --seal-secret={{ .Release.Name }}-seal
            - --api={{ .Values.join | default (printf "%s.%s" .Release.Name (include "csm.domain" .)) }}:9640
            - --root={{ .Values.root }}
            - --service-account-dir=/var/run/csm
          {{- include "csm.container" . | nindent 10 }}
            - {name: service-account, mountPath: /var/run/csm, readOnly: true}
      containers:
        - name: controller
          args: [run, --config=/etc/csm/controller.yaml]
          ports:
            - {name: api, containerPort: 9640}
            - {name: agents, containerPort: 9641}
            - {name: cluster, containerPort: 9642}
            - {name: pki, containerPort: 9643}
            - {name: metrics, containerPort: 9644}
          # No liveness probe: a controller exits by itself if it cannot continue, and it may wait long for Vault or an HSM.
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 2
          {{- include "csm.container" . | nindent 10 }}
      volumes:
        - name: config
          configMap: {name: {{ .Release.Name }}-config}
        - name: tmp
          emptyDir: {}
        # The init container copies the host key from its Secret to here, so that no volume holds it.
        - name: seal
          emptyDir: {medium: Memory, sizeLimit: 1Mi}
        - name: service-account
          projected:
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 600}
              - configMap: {name: kube-root-ca.crt}
              - downwardAPI:
                  items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .Values.storage.size }}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "csm.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "csm.labels" . | nindent 6 }}
