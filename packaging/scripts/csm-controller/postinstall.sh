#!/bin/sh
# deb: configure [version before]; rpm: 1 at the first installation, more at an upgrade.
set -e
case "${1:-}" in
  configure) [ -n "${2:-}" ] && first=no || first=yes ;;
  1) first=yes ;;
  abort-*) exit 0 ;;
  *) first=no ;;
esac

# An older systemd ignores NoExecPaths= (248) and ProtectProc= (247), with no more than a line in the journal.
version=$(systemctl --version 2>/dev/null | sed -n '1s/^systemd \([0-9]*\).*/\1/p')
if [ "${version:-248}" -lt 248 ]; then
  echo "csm-controller: systemd $version ignores some limits of the unit: the service can start programs. All limits need systemd 248."
fi

# Not a conffile, because dpkg would ask about it.
[ -e /etc/csm ] || install -d -m 0755 /etc/csm
[ -e /etc/csm/controller.yaml ] || install -m 0644 /usr/share/csm/controller.yaml /etc/csm/

systemd-sysusers csm-controller.conf
[ -e /var/lib/csm ] || install -d -o csm -g csm -m 0700 /var/lib/csm
[ -e /var/lib/csm-seal ] || install -d -o csm -g csm -m 0700 /var/lib/csm-seal
# If the controller can read a share that was never carried away, all controllers keep it sealed until a person has it.
[ ! -f /var/lib/csm-recovery.key ] || chown -h csm /var/lib/csm-recovery.key
# Where backups go unless the schedule says otherwise. A disk that is mounted there keeps its owner and mode.
[ -e /var/backups ] || install -d -m 0755 /var/backups
[ -e /var/backups/csm ] || install -d -o csm -g csm -m 0700 /var/backups/csm

[ "$first" = no ] || systemctl --no-reload preset csm-controller.service || :
[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
if systemctl --quiet is-active csm-controller.service; then
  why=
  next="When you are ready: systemctl restart csm-controller"
  if ! problems=$(runuser -u csm -- timeout 60 csm-controller config check --quiet 2>/dev/null); then
    # First, because it says if a restart would convert an older state. Its trial of that can take minutes.
    why="'csm-controller config check' fails"
    next="Do what it says before you restart the controller:
${problems:-run it as the user csm; it may need more than a minute}"
  elif [ -e /etc/csm/no-restart ]; then
    why="/etc/csm/no-restart exists"
  elif sed 's/#.*//' /etc/csm/controller.yaml | grep -qw custodians; then
    why="custodians may have to open the new one"
  fi
  if [ -n "$why" ]; then
    echo "csm-controller: the old program runs on, because $why. $next"
  else # a start may wait for an HSM or Vault, and continues after the timeout
    timeout 120 "$(command -v deb-systemd-invoke || echo systemctl)" restart csm-controller.service ||
      echo "csm-controller: not back yet; see journalctl -u csm-controller"
  fi
elif [ -e /var/lib/csm/node.json ]; then
  echo "csm-controller: not started. When you want it: systemctl enable --now csm-controller"
elif [ "$first" = yes ]; then
  echo "csm-controller: not started. For a new system, run: csm-controller init --cluster NAME"
  echo "csm-controller: To join one, run the command that 'csm system join-command' prints."
fi
