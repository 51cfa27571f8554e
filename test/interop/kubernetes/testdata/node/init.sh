# Process 1 of a Kubernetes node that is also its control plane. It keeps its files and logs in the folder node.
set -euo pipefail
[ $$ = 1 ] || { echo "run start.sh: this script needs namespaces of its own"; exit 1; }
mkdir node
cd node
files=../testdata/node
address=10.244.0.1

isolate() {
  hostname node1
  mount --make-rprivate /
  mount --make-rshared /
  mount -t tmpfs run /run
  for folder in var/lib var/log; do mkdir -p $folder && mount --bind $folder /$folder; done
  mount -t sysfs sysfs /sys
  mount -t cgroup2 cgroup2 /sys/fs/cgroup
  mkdir /sys/fs/cgroup/node
  echo 1 >/sys/fs/cgroup/node/cgroup.procs
  # The kubelet writes these settings, and no namespace separates them. It gets plain files with the values that it wants.
  for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    file=$(mktemp -p /run)
    echo "${setting#*=}" >"$file"
    mount --bind "$file" "/proc/sys/${setting%=*}"
  done
}

create_network() {
  # Without an address of its own, a bridge changes it as pods come and go.
  ip link add cni0 address 02:00:00:00:00:01 up type bridge
  ip address add $address/24 dev cni0
  ip route add 10.96.0.0/24 dev cni0
  sysctl -qw net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=1
  cp $files/pods.conflist /run
  ln -s "$CNI_PLUGINS" /run/cni-plugins
}

create_credentials() {
  openssl genrsa 2048 | tee accepted.key >signing.key
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout api.key -out api.crt -subj /CN=kubernetes \
    -addext subjectAltName=IP:$address,IP:10.96.0.1,DNS:kubernetes.default.svc.cluster.local
  openssl rand -hex 16 >token
  echo "$(<token),admin,1,system:masters" >tokens.csv
  kubectl config set-cluster test --server https://$address:6443 --certificate-authority api.crt
  kubectl config set-credentials admin --token "$(<token)"
  kubectl config set-context test --cluster test --user admin
  kubectl config use-context test
}

create_volumes() {
  for name in v{1..16}; do
    mkdir -p "volumes/$name"
    sed "s|NAME|$name|; s|FOLDER|$PWD/volumes/$name|" $files/volume.yaml
  done | kubectl create -f -
}

start() { "$@" >>"$1.log" 2>&1 & }

start_api_server() {
  start kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address $address --advertise-address $address \
    --tls-cert-file api.crt --tls-private-key-file api.key --token-auth-file tokens.csv --authorization-mode RBAC \
    --enable-admission-plugins OwnerReferencesPermissionEnforcement --service-cluster-ip-range 10.96.0.0/24 \
    --kubelet-preferred-address-types InternalIP --service-account-issuer https://kubernetes.default.svc.cluster.local \
    --service-account-key-file accepted.key --service-account-signing-key-file signing.key
  api_server=$!
  until kubectl get --raw /readyz; do kill -0 $api_server; sleep 2; done
}

isolate
create_network
create_credentials
start etcd --data-dir etcd --unsafe-no-fsync
start containerd --config $files/containerd.toml
start_api_server
ctr --namespace k8s.io images import ../images.tar
rm ../images.tar
start kube-controller-manager --kubeconfig kubeconfig --secure-port 0 --leader-elect=false --root-ca-file api.crt \
  --flex-volume-plugin-dir /run/volume-plugins --node-monitor-grace-period 10m
start kube-scheduler --kubeconfig kubeconfig --secure-port 0 --leader-elect=false
# With these zeros, kube-proxy leaves the machine's conntrack limits alone.
start kube-proxy --kubeconfig kubeconfig --proxy-mode nftables --cluster-cidr 10.244.0.0/16 --oom-score-adj 0 \
  --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
start kubelet --config $files/kubelet.yaml --kubeconfig kubeconfig --node-ip $address
start python3 $files/dns.py
start python3 ../testdata/cass-operator.py
create_volumes
until kubectl wait --for=condition=Ready node/node1; do sleep 2; done
echo "the node is ready"

# A test changes the key that signs service account tokens by creating next.key.
while sleep 1; do
  [ -e next.key ] || continue
  tee -a accepted.key <next.key >signing.key
  kill -KILL $api_server
  wait $api_server || true
  start_api_server
  rm next.key
done
