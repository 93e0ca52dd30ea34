# shellcheck shell=bash
# Starts etcd and a Kubernetes API server on loopback. Afterwards helm and kubectl know only that server.
source Tests/Deploy/common.sh
unset "${!HELM_@}" "${!KUBERNETES_@}" "${!ETCD_@}"
kube=$work/kubernetes
export KUBECONFIG=$kube/config KUBECACHEDIR=$kube/cache HELM_CONFIG_HOME=$kube HELM_CACHE_HOME=$kube HELM_DATA_HOME=$kube

start_api_server() {
  local host token
  host=$(address 200) token=$(openssl rand -hex 24)
  mkdir -m 700 "$kube"
  echo "$token,admin,admin,system:masters" >"$kube/tokens.csv"
  quietly openssl genrsa -out "$kube/accounts.key" 2048
  etcd --data-dir "$kube/etcd" --listen-client-urls "http://$host:2379" --advertise-client-urls "http://$host:2379" \
    --listen-peer-urls "http://$host:2380" --initial-advertise-peer-urls "http://$host:2380" --initial-cluster "default=http://$host:2380" >"$work/etcd.log" 2>&1 &
  kube-apiserver --etcd-servers "http://$host:2379" --bind-address "$host" --advertise-address "$host" --endpoint-reconciler-type none \
    --cert-dir "$kube" --token-auth-file "$kube/tokens.csv" --authorization-mode RBAC --service-cluster-ip-range 10.0.0.0/24 \
    --service-account-key-file "$kube/accounts.key" --service-account-signing-key-file "$kube/accounts.key" \
    --service-account-issuer "https://$host:6443" >"$work/api-server.log" 2>&1 &
  await ask --fail --cacert "$kube/apiserver.crt" --oauth2-bearer "$token" "https://$host:6443/readyz"
  quietly kubectl config set-cluster test --server "https://$host:6443" --certificate-authority "$kube/apiserver.crt"
  quietly kubectl config set-credentials test --token "$token"
  quietly kubectl config set-context test --cluster test --user test --namespace test
  quietly kubectl config use-context test
  quietly kubectl create namespace test
}

# admin_token RELEASE
admin_token() { kubectl get secret "$1-throttle" -o json | jq -er '.data["admin-token"] | @base64d'; }

start_api_server
