. testdata/lib.sh
namespace=legacy CSM_CLUSTER=legacy

# All pods of such a ring share one key, and its certificate has no address.
key=(-newkey rsa:2048 -nodes -days 365)
openssl req -x509 "${key[@]}" -keyout corporate.key -out corporate.pem -subj /CN=corporate
openssl req -x509 "${key[@]}" -keyout legacy.key -out legacy.pem -subj /CN=legacy -CA corporate.pem -CAkey corporate.key \
  -addext basicConstraints=CA:FALSE
openssl pkcs12 -export -in legacy.pem -inkey legacy.key -certfile corporate.pem -out keystore.p12 -passout pass:choose-a-password
keytool -importcert -noprompt -file corporate.pem -keystore truststore.p12 -storepass choose-a-password

configure_agent() {
  kubectl -n legacy create configmap csm-agent --dry-run=client -o json \
    --from-literal=agent.yaml="$(sed "s/^cluster: prod/cluster: legacy/; s/^mode: manage/mode: $1/" agent.yaml)" | kubectl apply -f -
}

kubectl create namespace legacy
kubectl -n legacy create serviceaccount cassandra
kubectl -n legacy create secret generic stores --from-file=keystore.p12 --from-file=truststore.p12
configure_agent observe
apply_ring --slurpfile copy copy-stores.json '.metadata.namespace = "legacy" | .spec += {clusterName: "legacy", size: 1}
  | ($copy[0] + {image: .spec.serverImage}) as $container
  | .spec.podTemplateSpec.spec |= (.initContainers |= [.[0], $container, .[1]] | .volumes += [{name: "stores", secret: {secretName: "stores"}}])'
await_ready 0
serves 0 corporate
eventually prints pod-token-unknown csm audit search --action agent.deny -o json

csm cluster create legacy --ca root
csm cluster pod-rule set dc1 --issuer "$(cat issuer)" --issuer-ca issuer-ca.pem --namespace legacy --service-account cassandra --network 10.244.0.0/16
configure_agent manage
eventually node_has 0 '.agent.mode == "manage"'
eventually confirmed cluster onboard legacy
eventually node_has 0 '.stores[0] | .installed == .generation'
replace 0
eventually start_rotation --to=root --except unseen
eventually in_phase reissued
await_proven 0 root

# The way back outlasts the pod.
replace 0
await_proven 0 root
csm rotation rollback --reason test --yes "${wait[@]}"
serves 0 corporate

confirmed cluster release legacy --keep-certificates --out legacy.json
replace 0
serves 0 corporate
kubectl delete namespace legacy --wait=false
confirmed node remove "legacy/$(pod 0)"
