# Sourced by the hook jobs: Kubernetes's API, waiting, and the cluster's state.
#
# WANTED is what the values ask for. The state is what exists. It is kept in a ConfigMap that Helm
# does not own, so it outlives a failed upgrade, a rollback and an uninstall:
#
#   founders  the configuration key `nodes`, which must never change
#   fixed     the other settings that must never change
#   restore   the backup that the cluster was created from
#   formed    whether the founders have met. From then on, no node founds or restores.
#   nodes     the nodes that may have data
#   leaving   the names of those whose removal has begun
#   image     the image that all nodes ran when `finish` last succeeded
# shellcheck shell=bash disable=SC2016
set -euo pipefail
shopt -s inherit_errexit
umask 077
: "${PREFIX:?}" "${RELEASE:?}" "${WANTED:?}" "${WAIT_S:?}"
account=/var/run/secrets/kubernetes.io/serviceaccount
state=null

die() {
    echo "$*" >&2
    exit 1
}

# api METHOD PATH [CURL OPTION…]: prints the response. To GET or DELETE a missing object gives null.
api() {
    local group=api/v1 status
    case $2 in
    statefulsets*) group=apis/apps/v1 ;;
    jobs*) group=apis/batch/v1 ;;
    esac
    status=$(curl -sS --noproxy '*' --max-time 60 --retry 5 --retry-connrefused --cacert $account/ca.crt \
        -H @<(echo "Authorization: Bearer $(<$account/token)") -o /tmp/response -w '%{http_code}' -X "$1" \
        "https://$KUBERNETES_SERVICE_HOST:$KUBERNETES_SERVICE_PORT/$group/namespaces/$(<$account/namespace)/$2" \
        "${@:3}") || return
    case $1:$status in
    *:2??) cat /tmp/response ;;
    GET:404 | DELETE:404) echo null ;;
    *)
        echo "Kubernetes answered $status to $1 $2: $(jq -r .message /tmp/response)" >&2
        return 1
        ;;
    esac
}

# apply Secret|ConfigMap SUFFIX: creates or updates the object, with standard input as its `data`.
# It has no label app.kubernetes.io/instance, because Argo CD prunes such an object if no manifest has it.
apply() {
    jq --arg kind "$1" --arg name "$PREFIX-$2" '{apiVersion: "v1", $kind, data: ., metadata: {$name,
        labels: {"app.kubernetes.io/name": "columba", "columba/release": env.RELEASE}}}' |
        api PATCH "${1,,}s/$PREFIX-$2?fieldManager=columba&force=true" --data-binary @- \
            -H 'Content-Type: application/apply-patch+yaml' >/dev/null
}

# list RESOURCE COMPONENT: this release's objects, as an array.
list() {
    local label=app.kubernetes.io
    api GET "$1" -G --data-urlencode \
        "labelSelector=$label/name=columba,$label/instance=$RELEASE,$label/component=$2" | jq .items
}

is_gone() { [[ $(api GET "$1") == null ]]; }

# await WHAT COMMAND…: repeats the command until it succeeds, and logs each new reason why it fails.
await() {
    local deadline=$((SECONDS + WAIT_S)) reason logged=
    echo "Waiting for $1."
    until reason=$("${@:2}" 2>&1); do
        [[ $reason == "$logged" ]] || echo "$reason"
        logged=$reason
        ((SECONDS < deadline)) || die "Gave up waiting for $1 after $WAIT_S s (tools.waitSeconds)."
        sleep 2
    done
}

# query FILTER [JQ OPTION…]: over the state, with $wanted.
query() { jq -cr --argjson wanted "$WANTED" "$@" <<<"$state"; }

state_load() { state=$(api GET "configmaps/$PREFIX-state" | jq -r '.data["state.json"]'); }

# state_update FILTER [JQ OPTION…]
state_update() {
    state=$(query "$@")
    query '{"state.json": tojson}' | apply ConfigMap state
}

# ring_names SECONDS: the ring's nodes as a JSON array, once it is stable and all of them are healthy.
ring_names() { columbactl --format json topology wait --timeout $(($1 * 1000)) | jq -ce '[.nodes[].name]'; }
