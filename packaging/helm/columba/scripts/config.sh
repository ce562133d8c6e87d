# Sourced by the node and by the job that checks its configuration, so that both read the same file.
# shellcheck shell=bash

# config_join JSON SECRET: one YAML map with the keys of both. SECRET is YAML or JSON, or empty.
config_join() {
    local lines='to_entries[] | "\(.key | tojson): \(.value | tojson)"' secret converted
    jq -r "$lines" <<<"$1"
    secret=$(sed -E '/^(---|\.\.\.)\s*(#.*)?$/d' <<<"$2")
    if converted=$(jq -r "$lines" <<<"$secret" 2>/dev/null); then
        secret=$converted
    fi
    printf '%s\n' "$secret"
}
