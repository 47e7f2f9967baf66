# Installs the system tools of `run` and `release-check`. Tests that need a missing one are skipped, with a notice.

# Debian installs servers there, but has it only on the PATH of root.
PATH=$PATH:/usr/sbin

# as_root COMMAND...: fails if sudo needs a password, even if the user has just entered it for another command.
as_root() {
  if [ "$(id -u)" = 0 ]; then "$@"; else sudo -kn "$@"; fi
}

# install_debian PROGRAM:PACKAGE...: for a package without a program, name one of its files by its absolute path, or by a pattern for it.
install_debian() {
  local pair package service missing=() available=()
  for pair; do command -v "${pair%:*}" || { [[ $pair = /* ]] && compgen -G "${pair%:*}"; } || missing+=("${pair#*:}"); done
  if [ ${#missing[@]} = 0 ]; then return; fi
  if ! as_root apt-get --version >/dev/null 2>&1; then
    echo "Not installed, so their tests are skipped: ${missing[*]}. Installing needs apt-get, and root or passwordless sudo."
    return
  fi
  as_root apt-get update -qq || return
  for package in "${missing[@]}"; do
    if apt-get install --simulate "$package" >/dev/null 2>&1; then
      available+=("$package")
    else
      echo "apt-get cannot install $package here, so the tests that need it are skipped."
    fi
  done
  as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${available[@]}" >/dev/null || return
  # The tests start their own servers.
  for service in prometheus nginx haproxy postgresql pgbouncer pgpool2; do
    [[ " ${available[*]} " = *" $service "* ]] || continue
    { as_root systemctl disable --now "$service" || as_root service "$service" stop; } >/dev/null 2>&1 || true
  done
}

# The manifests need kustomize 5, by itself or in kubectl. Debian 12's kubectl has version 2.
kustomize_home=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/replicated-log/kustomize
PATH=$PATH:$kustomize_home/bin
install_kustomize() {
  local versions
  versions=$(exec 2>/dev/null; kustomize version; KUBECONFIG=harness/deploy/no-cluster.kubeconfig kubectl version --client)
  if grep -E '^(Kustomize Version: )?v?[5-9]\.' <<<"$versions"; then return; fi
  command -v micromamba &&
    limit 300 micromamba create -y -q -p "$kustomize_home" --override-channels -c conda-forge 'kustomize=5' ||
    echo 'kustomize could not be installed, so the tests of the Kubernetes manifests are skipped.'
}

# The tests let Compose resolve its files, which needs no engine.
compose_home=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/replicated-log/compose
PATH=$PATH:$compose_home/bin
install_compose() {
  # Docker searches this folder last, so a Compose that comes with an engine takes precedence.
  local plugins=/usr/libexec/docker/cli-plugins
  if docker compose version 2>/dev/null; then return; fi
  command -v micromamba &&
    limit 300 micromamba create -y -q -p "$compose_home" --override-channels -c conda-forge docker-cli docker-compose &&
    as_root mkdir -p "$plugins" && as_root install "$compose_home/bin/docker-compose" "$plugins" &&
    docker compose version ||
    echo 'Compose could not be installed, so the tests of the Compose files are skipped.'
}

# The Python client's types and style are checked by pinned versions, because new ones add rules.
python_tools_home=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/replicated-log/python-tools
PATH=$PATH:$python_tools_home/bin
install_python_tools() {
  local mypy=2.3.0 ruff=0.16.9
  if mypy --version 2>/dev/null | grep -F " $mypy" && ruff --version 2>/dev/null | grep -F " $ruff"; then return; fi
  command -v micromamba &&
    limit 300 micromamba create -y -q -p "$python_tools_home" --override-channels -c conda-forge "mypy=$mypy" "ruff=$ruff" ||
    echo 'mypy and ruff could not be installed, so the checks of the Python client that need them are skipped.'
}

# The libraries that the manual's Python examples name. Their interpreter is not on the PATH, so other tests cannot depend on them.
python_apps_home=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/replicated-log/python-apps
export APP_PYTHON=${APP_PYTHON:-$python_apps_home/bin/python}
install_python_apps() {
  if "$APP_PYTHON" -c 'import django, httpx, opentelemetry.sdk, psycopg, pytest, sentry_sdk' 2>/dev/null; then return; fi
  command -v micromamba &&
    limit 300 micromamba create -y -q -p "$python_apps_home" --override-channels -c conda-forge \
      django=6.0 httpx=0.28 opentelemetry-sdk=1 psycopg=3 pytest=9 sentry-sdk=2 ||
    echo 'Django, pytest and other Python libraries could not be installed, so their tests are skipped.'
}

# Node 26 crashes under Debian 12's Wine 8. Wine 10 needs the libraries of Debian 13, so it sees those as its /usr.
wine_home=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/replicated-log/wine-10
PATH=$wine_home/bin:$PATH
install_wine() {
  local root=$wine_home/root program
  if wine --version 2>/dev/null | grep -E '^wine-[1-9][0-9]'; then return; fi
  rm -rf "$wine_home"
  if ! { unshare --mount true && install_debian debootstrap:debootstrap && mkdir -p "$wine_home/bin" &&
    limit 600 debootstrap --variant=minbase --include=wine,wine64 trixie "$root" >/dev/null; }; then
    echo 'Wine 10 could not be installed, so the test on Windows is skipped. Installing needs root.'
    return
  fi
  for program in wine wineserver; do
    cat >"$wine_home/bin/$program" <<END
#!/bin/sh
exec unshare --mount sh -c 'mount --bind "\$0" /usr && exec "\$@"' "$root/usr" /usr/lib/wine/${program}64 "\$@"
END
    chmod +x "$wine_home/bin/$program"
  done
}

install_runtimes() {
  on_platform pinned node --version && on_platform node-26.0 node --version && make --silent print-bun
}

# install_tools PROGRAM:PACKAGE...: the tools of the gate, and these from Debian.
install_tools() {
  install_debian promtool:prometheus "${CHROMIUM:-chromium-headless-shell}:chromium-headless-shell" zsh:zsh ps:procps \
    '/usr/lib/postgresql/*/bin/initdb:postgresql' pgbouncer:pgbouncer curl:curl jq:jq \
    mkfs.ext4:e2fsprogs mkfs.xfs:xfsprogs mkfs.btrfs:btrfs-progs "$@" &&
    install_kustomize && install_compose && install_python_tools && install_python_apps && install_runtimes
}
