# Packs files that are ready. cmake/package/portable defines the macros that begin with cafmq_.
%global __os_install_post %{nil}
%global _build_id_links none
%global _binary_filedigest_algorithm 8
# The same commit gives the same file.
%global _buildhost localhost
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1

Name: cafmq
Version: %{cafmq_version}
Release: 1
Summary: %{cafmq_summary}
License: see /usr/share/doc/cafmq/copyright
# The bundled libraries must not satisfy other packages.
AutoReqProv: no
Requires: glibc >= %{cafmq_glibc}
Requires(pre): /usr/bin/getent /usr/sbin/useradd
Recommends: bash-completion ca-certificates

%description
%include %{cafmq_work}/description

%install
mkdir -p "%{buildroot}"
cp -al "%{cafmq_work}/root/." "%{buildroot}"

%pre
getent passwd cafmq >/dev/null || useradd --system --user-group --home-dir /var/lib/cafmq --shell /usr/sbin/nologin cafmq
%include %{cafmq_work}/preinst

%post
[ -d /usr/lib/cafmq-1.x ] || rm -f /etc/systemd/system/cafmq@.service.d/cafmq-1.x.conf
[ ! -d /run/systemd/system ] || systemctl daemon-reload || true
# A failure here would not stop the upgrade of the next machine, so the operator restarts the nodes.
if [ -d /usr/lib/cafmq-1.x ]; then
  echo "cafmq: no node was restarted. The services run release 1.x until you remove /usr/lib/cafmq-1.x."
  echo "cafmq: restart the whole cluster at once: docs/upgrading.md, section Upgrade from 1.x"
elif [ "$1" -gt 1 ] && [ -e /etc/cafmq/cluster-id ]; then
  echo "cafmq: running nodes still use the previous program. Run: cafmq cluster rollout"
elif [ "$1" -gt 1 ]; then
  echo "cafmq: running nodes still use the previous program. Run: systemctl try-restart 'cafmq@*'"
fi

%preun
if [ "$1" = 0 ]; then
  [ ! -d /run/systemd/system ] || systemctl stop 'cafmq@*.service' || true
  rm -f /etc/systemd/system/*.wants/cafmq@*.service /etc/systemd/system/cafmq@.service.d/cafmq-1.x.conf
  rm -rf /usr/lib/cafmq-1.x
fi

%postun
[ ! -d /run/systemd/system ] || systemctl daemon-reload || true

%files
%dir /etc/cafmq
%config(noreplace) /etc/cafmq/standalone.json
%dir %attr(750, cafmq, cafmq) /var/lib/cafmq
/usr/bin/cafmq
/usr/lib/cafmq
/usr/lib/systemd/system/cafmq@.service
/usr/share/bash-completion/completions/cafmq
/usr/share/cafmq
/usr/share/doc/cafmq
/usr/share/man/man*/*
/usr/share/zsh/site-functions/_cafmq
