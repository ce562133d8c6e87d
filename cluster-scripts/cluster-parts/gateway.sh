# The local cluster's gateway, for columba-cluster. Its files are gateway.* in the cluster's folder.
# shellcheck shell=bash disable=SC2154

# From the nodes' port, so that clusters on one machine do not collide: 7411 gives 7480.
gateway_port_offset=69

has_gateway() { [[ -s $dir/gateway.url ]]; }

gateway_is_running() { process_find "$dir/gateway.pid"; }

# The gateway serves the keyspace in COLUMBA_KEYSPACE, and its identities are valid only there.
gateway_keys_make() {
    local kind noted=$dir/keys/gateway.keyspace
    [[ $(cat "$noted" 2>/dev/null) == "${COLUMBA_KEYSPACE:-}" ]] || rm -f "$dir"/keys/gateway.{service,issuer} "$noted"
    for kind in service issuer; do
        [[ -e $dir/keys/gateway.$kind ]] ||
            env -u COLUMBA_KEYSPACE "$bin/columbactl" keys $kind gateway \
                ${COLUMBA_KEYSPACE:+--keyspace "$COLUMBA_KEYSPACE"} --in "$dir/keys" >/dev/null
    done
    [[ -z ${COLUMBA_KEYSPACE:-} ]] || echo "$COLUMBA_KEYSPACE" >"$noted"
    ln -sf keys/gateway.service "$dir/gateway.identity"
    ln -sf keys/gateway.issuer "$dir/gateway.issuer"
    [[ -s $dir/gateway.secret ]] || (umask 077 && head -c 32 /dev/urandom | base64 >"$dir/gateway.secret")
}

# A restarted gateway keeps its port.
gateway_port() {
    local chosen=$((port + gateway_port_offset > port_max ? 0 : port + gateway_port_offset))
    if has_gateway && [[ ${COLUMBA_CLUSTER_GATEWAY_PORT:-0} == 0 ]]; then
        sed 's/.*://' "$dir/gateway.url"
    else
        echo "${COLUMBA_CLUSTER_GATEWAY_PORT:-$chosen}"
    fi
}

gateway_spawn() {
    local log=$dir/gateway.log deadline=$((SECONDS + start_seconds))
    [[ -x $bin/columba-gateway ]] || die "$bin/columba-gateway not found: build or install it first"
    gateway_keys_make
    : >"$log"
    setsid "$bin/columba-gateway" serve --listen "127.0.0.1:$(gateway_port)" --cors-origin '*' \
        --contact "$(contacts)" --identity "$dir/gateway.identity" --jwt-key "$dir/gateway.secret" \
        --issuer "$dir/gateway.issuer" </dev/null >>"$log" 2>&1 9>&- &
    process_note $! "$dir/gateway.pid"
    until grep -q ' ready: ' "$log"; do
        gateway_is_running ||
            die "the gateway exited (COLUMBA_CLUSTER_GATEWAY_PORT sets its port): $(tail -n 2 "$log")"
        if ((SECONDS >= deadline)); then
            gateway_stop KILL
            die "the gateway is not ready after $start_seconds s: see $log"
        fi
        sleep 0.05
    done
    sed -n 's/^listening on //p' "$log" >"$dir/gateway.url"
}

gateway_up() {
    gateway_is_running || gateway_spawn
    echo "the gateway is at $(<"$dir/gateway.url"); 'columba-cluster token USER' prints a token" >&2
}

# gateway_stop SIGNAL
gateway_stop() {
    local deadline=$((SECONDS + stop_seconds))
    ! gateway_is_running || kill -s "$1" "$process_id"
    while gateway_is_running; do
        ((SECONDS < deadline)) || die "the gateway has not exited after $stop_seconds s"
        sleep 0.05
    done
}

gateway_destroy() {
    [[ -L $dir/gateway.identity ]] || return 0
    gateway_stop KILL
    rm -f "$dir"/gateway.{identity,issuer,secret,url,log,pid}
}

gateway_status() {
    local state=stopped
    has_gateway || return 0
    ! gateway_is_running || state="running, process $process_id"
    printf 'gateway %-22s %s\n' "$(<"$dir/gateway.url")" "$state"
}

gateway_env() {
    has_gateway || return 0
    printf 'export COLUMBA_GATEWAY=%q\n' "$(<"$dir/gateway.url")"
    printf 'export COLUMBA_JWT_KEY=%q\n' "$dir/gateway.secret"
}

command_token() {
    takes 2 "$@"
    (($# > 0)) || wrong_usage "token: a user is missing"
    has_gateway || die "the cluster has no gateway: start one with 'columba-cluster up --gateway'"
    "$bin/columba-gateway" token --jwt-key "$dir/gateway.secret" --device "${2:-cli}" -- "$1"
}
