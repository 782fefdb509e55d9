#!/bin/sh
# Installs this folder on its machine, and starts the nodes: install [--force]
# Written by cafmq cluster init. When it is repeated, it restarts only the nodes whose configuration has changed,
# and only while all replicas are in sync. --force skips that wait, and the check that this is the right machine.
set -eu
cluster='' host='' address='' nodes=''
cd "$(dirname "$0")"

fail() {
  echo "install: $*" >&2
  exit 1
}

case ${1:-} in
  '') force=false ;;
  --force) force=true ;;
  *) fail "the only option is --force" ;;
esac
[ "$(id -u)" = 0 ] || fail "run it as root"
program=$(command -v cafmq) || fail "cafmq is not on the PATH; install the package first"
command -v systemctl >/dev/null || fail "this machine has no systemd; run cafmq node --config FILE for each JSON file yourself"
if systemctl is-active --quiet cafmq@standalone; then
  fail "cafmq@standalone uses the same ports; run: systemctl disable --now cafmq@standalone"
fi
if ! $force; then
  case " $(hostname -I) 127.0.0.1 " in
    *" $address "*) ;;
    *) [ -z "$address" ] || fail "this folder is for $host ($address), which is not this machine. Behind NAT, add --force" ;;
  esac
  if [ -e /etc/cafmq/cluster-id ] && [ "$(cat /etc/cafmq/cluster-id)" != "$cluster" ]; then
    fail "this machine belongs to a cluster from another folder; --force replaces its keys and configuration"
  fi
fi
for node in $nodes; do
  cafmq config check "$node.json" >/dev/null || fail "$node.json has faults, so nothing was installed"
done

getent passwd cafmq >/dev/null || useradd --system --user-group --home-dir /var/lib/cafmq --shell /usr/sbin/nologin cafmq
if ! systemctl cat cafmq@.service >/dev/null 2>&1; then # the package has its own
  sed "s|^ExecStart=/usr/bin/cafmq|ExecStart=$program|" cafmq@.service >/etc/systemd/system/cafmq@.service
  systemctl daemon-reload
fi

# Replaces a file atomically, because running nodes reload their certificates.
put() {
  install -o cafmq -g cafmq -m 600 "$1" "/etc/cafmq/$1.new"
  mv "/etc/cafmq/$1.new" "/etc/cafmq/$1"
}
mkdir -p /etc/cafmq
install -d -o cafmq -g cafmq -m 700 /etc/cafmq/security /etc/cafmq/security/nodes
echo "$cluster" >/etc/cafmq/cluster-id
for file in security/authority.pem "security/nodes/$host.key" "security/nodes/$host.pem"; do put "$file"; done

is_in_sync() {
  sets=$(cafmq cluster show --json -n 127.0.0.1:9876 --set useTLS=true --set tlsTrustCertPath=security/authority.pem \
    --set "tlsCertPath=security/nodes/$host.pem" --set "tlsKeyPath=security/nodes/$host.key" 2>/dev/null | grep -o '"inSync":\[[0-9,]*')
  [ -n "$sets" ] && ! echo "$sets" | grep -qv ',.*,'
}

await_replicas() {
  tries=0
  until is_in_sync; do
    tries=$((tries + 1))
    [ $tries != 5 ] || echo "waiting until each broker has three replicas in sync"
    [ $tries -lt 600 ] || fail "cafmq@$1 was not restarted, because replicas are not in sync. Repeat this later, or add --force"
    sleep 1
  done
}

for node in $nodes; do
  action=start
  if ! cmp -s "$node.json" "/etc/cafmq/$node.json"; then
    if ! $force && systemctl is-active --quiet "cafmq@$node"; then
      sleep 2 # the controllers notice the previous restart
      await_replicas "$node"
    fi
    [ ! -e "/etc/cafmq/$node.json" ] || cp -p "/etc/cafmq/$node.json" "/etc/cafmq/$node.json.previous"
    put "$node.json"
    action=restart
  fi
  systemctl enable --quiet "cafmq@$node"
  systemctl "$action" "cafmq@$node" || fail "cafmq@$node did not start; see: journalctl -u cafmq@$node"
  echo "cafmq@$node is running"
done
