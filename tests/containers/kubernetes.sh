# Sourced after common.sh: a Kubernetes of one machine, with RBAC, DNS, Services and local volumes.
# shellcheck shell=bash disable=SC2154
machine=10.88.0.1 pods=10.88.7.0/24
export KUBECONFIG=$work/kubeconfig

control_plane_start() {
    local token
    token=$(openssl rand -hex 16)
    echo "$token,admin,admin,system:masters" >tokens.csv
    openssl genrsa -out accounts.key 2048
    cat >"$KUBECONFIG" <<END
apiVersion: v1
kind: Config
clusters: [{name: drill, cluster: {server: "https://$machine:6443", certificate-authority: $work/tls/apiserver.crt}}]
users: [{name: drill, user: {token: "$token"}}]
contexts: [{name: drill, context: {cluster: drill, user: drill}}]
current-context: drill
END
    chmod 600 "$KUBECONFIG"
    daemon etcd --data-dir /run/etcd --listen-client-urls http://127.0.0.1:2379 \
        --advertise-client-urls http://127.0.0.1:2379 --listen-peer-urls http://127.0.0.1:2380
    daemon kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address=$machine \
        --cert-dir=tls --token-auth-file=tokens.csv --authorization-mode=RBAC \
        --service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key \
        --service-account-issuer=https://kubernetes.default.svc --service-cluster-ip-range=10.96.0.0/24 \
        --kubelet-preferred-address-types=InternalIP
    eventually 300 kubectl get --raw /readyz
    local common=(--kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0)
    daemon kube-scheduler "${common[@]}"
    daemon kube-controller-manager "${common[@]}" --service-account-private-key-file=accounts.key \
        --root-ca-file=tls/apiserver.crt --node-monitor-grace-period=5m --flex-volume-plugin-dir=/run/flex
}

runtime_start() {
    mkdir cni
    cat >cni/pods.conflist <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "isGateway": true, "hairpinMode": true,
 "ipam": {"type": "host-local", "subnet": "$pods", "routes": [{"dst": "0.0.0.0/0"}]}}]}
END
    cat >containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
disable_hugetlb_controller = true
cni = {bin_dir = "/usr/lib/cni", conf_dir = "$work/cni"}
END
    daemon containerd --config containerd.toml
    eventually 60 ctr version
    image_load localhost/pause:1
}

image_load() { "$here/image" "$@" | ctr -n k8s.io images import - >/dev/null; }

machine_start() {
    cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
cgroupDriver: cgroupfs
failCgroupV1: false
oomScoreAdj: 0
clusterDNS: [$machine]
clusterDomain: cluster.local
resolvConf: ""
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 50Mi}
volumePluginDir: /run/flex
END
    cat >Corefile <<END
.:53 {
    bind $machine
    kubernetes cluster.local {
        kubeconfig $KUBECONFIG drill
    }
    cache 30
}
END
    daemon kubelet --config=kubelet.yaml --kubeconfig="$KUBECONFIG" --node-ip=$machine \
        --node-labels=topology.kubernetes.io/zone=zone-a
    daemon kube-proxy --kubeconfig="$KUBECONFIG" --proxy-mode=iptables --cluster-cidr=$pods \
        --oom-score-adj=0 --conntrack-max-per-core=0 --conntrack-tcp-timeout-established=0 \
        --conntrack-tcp-timeout-close-wait=0
    daemon coredns -conf Corefile
    eventually 300 kubectl wait --for=condition=Ready node/machine
}

# A released volume is never bound again, so each claim gets an empty one, as from a provisioner.
volumes_create() {
    local i
    for i in {1..40}; do
        mkdir -p "volumes/$i"
        cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: volume$i}
spec:
  capacity: {storage: 100Gi}
  accessModes: [ReadWriteOnce]
  local: {path: $work/volumes/$i}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}
END
    done | kubectl create -f - >/dev/null
}

kubernetes_start() {
    ip link add machine type veth peer name nowhere
    ip address add $machine/24 dev machine
    ip link set dev machine up
    ip link set dev nowhere up
    ip route add default dev machine
    runtime_start
    control_plane_start
    machine_start
    volumes_create
}
