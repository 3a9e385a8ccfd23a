# A clean Debian system under systemd, for the scripts in this folder.
# shellcheck shell=bash

here=$(dirname "$(realpath -- "${BASH_SOURCE[0]}")")

fail() { printf 'Tests/Package/%s: %s\n' "${0##*/}" "$*" >&2; exit 1; }

# quietly <command…>: shows the output only if the command fails.
quietly() { "$@" >"$TEST_SCRATCH/log" 2>&1 || { cat "$TEST_SCRATCH/log" >&2; fail "this failed: $*"; }; }

# isolate <argument…>: runs this script again in namespaces, and returns only there. When it ends, its processes, its
# mounts and the folder $TEST_SCRATCH are removed.
isolate() {
    [ -z "${TEST_CGROUP:-}" ] || return 0
    [ "$(id -u)" -eq 0 ] || { echo "Run this as root." >&2; exit 1; }
    "$here/../../deploy/packages" curl debootstrap util-linux
    TEST_CGROUP=$(findmnt --noheadings --output TARGET --type cgroup2 | head -n 1)/potluck-package-test.$$
    TEST_SCRATCH=$(mktemp -d)
    export TEST_CGROUP TEST_SCRATCH
    mkdir "$TEST_CGROUP"
    unshare --mount --pid --fork --kill-child --mount-proc "$here/${0##*/}" "$@" &
    # Stops the script if it is still running.
    trap 'kill -KILL %1 2>/dev/null || true
        until find "$TEST_CGROUP" -depth -type d -exec rmdir {} + 2>/dev/null; do sleep 0.1; done
        rm -rf --one-file-system "$TEST_SCRATCH"' EXIT
    wait $!
    exit
}

# boot_system <folder> <package> [<older package>]: creates a system that has the package as /packages/potluck.deb, and starts it.
boot_system() {
    quietly "$here/../../deploy/debian/bootstrap" "$1" --include=systemd-sysv
    mkdir "$1/packages"
    cp "$2" "$1/packages/potluck.deb"
    # The running system has no network, so apt gets the packages that Potluck depends on now.
    quietly chroot "$1" apt-get install --yes --download-only --no-install-recommends /packages/potluck.deb
    # An older package may need further ones.
    [ -z "${3:-}" ] || {
        cp "$3" "$1/packages/older.deb"
        quietly chroot "$1" apt-get install --yes --download-only --no-install-recommends /packages/older.deb
    }
    "$here/boot" "$1" &
    system=$!
    local deadline=$((SECONDS + 30))
    # Until systemd has started, `inside` would see the files of this machine.
    until systemd=$(pgrep --parent "$system" --exact systemd) &&
        inside systemctl is-active sockets.target >/dev/null 2>&1; do
        [ "$SECONDS" -lt "$deadline" ] || fail "systemd has not started"
        sleep 0.1
    done
}

inside() {
    nsenter --target "$systemd" --all \
        env -i PATH=/usr/sbin:/usr/bin HOME=/root LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive "$@"
}

# in_network <command…>: runs a program of this machine in the system's network.
in_network() { TEST_SYSTEMD=$systemd nsenter --target "$systemd" --net "$@"; }
