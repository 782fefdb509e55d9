#!/bin/sh
# Installs this folder on its machine, and starts the nodes: install [--force] [--timeout=SECONDS]
# Written by cafmq cluster init. It creates the user and the service, and leaves the nodes to cafmq cluster rollout, whose help
# explains the options. --force also skips the check that this is the right machine.
set -eu
cluster='' host='' address='' nodes='' removed=''
cd "$(dirname "$0")"

fail() {
  echo "install: $*" >&2
  exit 1
}

# Behind NAT, or if the address is unknown, only the installed certificate identifies a machine.
is_this_machine() {
  if grep -qsF "/nodes/$host.pem" /etc/cafmq/name-server.json; then return 0; fi
  if [ -z "$address" ]; then
    [ ! -e /etc/cafmq/cluster-id ]
  else
    echo " $(hostname -I) 127.0.0.1 " | grep -qF " $address "
  fi
}

force=false
for option; do
  case $option in
    --force) force=true ;;
    --timeout=*) ;;
    *) fail "the options are --force and --timeout=SECONDS" ;;
  esac
done
[ "$(id -u)" = 0 ] || fail "run it as root"
program=$(command -v cafmq) || fail "cafmq is not on the PATH; install the package first"
cafmq cluster rollout --help >/dev/null 2>&1 || fail "$program is older than this folder; upgrade the package first"
command -v systemctl >/dev/null || fail "this machine has no systemd; run cafmq node --config FILE for each JSON file yourself"
if systemctl is-active --quiet cafmq@standalone; then
  fail "cafmq@standalone uses the same ports; run: systemctl disable --now cafmq@standalone"
fi
if ! $force; then
  is_this_machine ||
    fail "this folder is for $host${address:+ ($address)}, which is not this machine. Behind NAT, add --force to the first install"
  if [ -e /etc/cafmq/cluster-id ] && [ "$(cat /etc/cafmq/cluster-id)" != "$cluster" ]; then
    fail "this machine belongs to a cluster from another folder; --force replaces its keys and configuration"
  fi
fi

getent passwd cafmq >/dev/null || useradd --system --user-group --home-dir /var/lib/cafmq --shell /usr/sbin/nologin cafmq
if ! systemctl cat cafmq@.service >/dev/null 2>&1; then # the package has its own
  sed "s|^ExecStart=/usr/bin/cafmq|ExecStart=$program|" cafmq@.service >/etc/systemd/system/cafmq@.service
  systemctl daemon-reload
fi
[ -d /var/lib/cafmq ] || install -d -o cafmq -g cafmq -m 750 /var/lib/cafmq
install -d -o cafmq -g cafmq -m 700 /etc/cafmq/security /etc/cafmq/security/nodes

cafmq cluster rollout . "$nodes" ${removed:+"$removed"} "$@"
echo "$cluster" >/etc/cafmq/cluster-id
