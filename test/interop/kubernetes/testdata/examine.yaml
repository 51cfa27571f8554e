apiVersion: v1
kind: Pod
metadata: {name: examine-prod, namespace: cassandra}
spec:
  restartPolicy: Never
  containers:
    - name: csm
      image: localhost/csm/csm:dev
      args: [examine, prod-dc1-service, --user, prod-superuser, --password-file, /login/password, --cert, /tls/tls.crt, --key, /tls/tls.key,
        --ca-file, /tls/ca.crt, --management-port, "8080", --probe-timeout, 20s, --fail-on, high, --fail-on-unknown]
      volumeMounts: [{name: login, mountPath: /login}, {name: tls, mountPath: /tls}]
  volumes: [{name: login, secret: {secretName: prod-superuser}}, {name: tls, secret: {secretName: orders-tls}}]
