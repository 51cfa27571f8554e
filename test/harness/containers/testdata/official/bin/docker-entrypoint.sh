#!/bin/bash -e
[[ ${1:--} != -* ]] || set -- cassandra -f "$@"
[ "$1" = cassandra ] || exec "$@"
if [ "$EUID" = 0 ]; then
  chown -R cassandra "$CASSANDRA_CONF" /var/lib/cassandra /var/log/cassandra
  exec gosu cassandra "$0" "$@"
fi

# set_key writes in place, also if nothing changes. It removes the comment sign before a key.
set_key() {
  local file=$CASSANDRA_CONF/cassandra.yaml text
  text=$(sed -E "s/^(# )?($1:).*/\2 $2/" "$file")
  echo "$text" >"$file"
}

own=${CASSANDRA_LISTEN_ADDRESS:-$(hostname -I | cut -d' ' -f1)}
set_key listen_address "$own"
set_key broadcast_address "$own"
set_key broadcast_rpc_address "$own"
set_key rpc_address 0.0.0.0
set_key ' *- seeds' "\"${CASSANDRA_SEEDS:-$own}\""
[ -z "$CASSANDRA_CLUSTER_NAME" ] || set_key cluster_name "$CASSANDRA_CLUSTER_NAME"
exec "$@"
