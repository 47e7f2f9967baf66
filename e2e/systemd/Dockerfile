# A Debian machine with Node, which boots systemd. The container needs CAP_SYS_ADMIN and a cgroup namespace.
FROM node:26-bookworm-slim
RUN apt-get update -qq && \
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends systemd libnss-systemd dbus openssl
# These units would configure the host's kernel, clock, disks or console.
RUN systemctl mask systemd-sysctl systemd-modules-load systemd-binfmt systemd-pstore systemd-timesyncd \
    proc-sys-fs-binfmt_misc.automount sys-kernel-config.mount sys-kernel-debug.mount sys-kernel-tracing.mount getty.target timers.target
ENV container=docker
STOPSIGNAL SIGRTMIN+3
# Docker mounts the container's own cgroups read-only. As on a machine, mounts propagate to the services.
ENTRYPOINT ["sh", "-ec", "for path in $(findmnt -nl -t cgroup,cgroup2 -o TARGET); do mount -o remount,bind,rw $path; done; \
  mount --make-rshared /; exec /lib/systemd/systemd"]
