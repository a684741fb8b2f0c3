# shellcheck shell=bash
# Part of node.sh: makes images, and loads them onto the workers. The archives are kept for workers that start later.
: "${state:?}" "${self:?}"

# Stores the archive from standard input. The names sort by time, so the latest image with a tag takes precedence.
store_archive() {
    local archive
    archive=$state/images/$(date +%s%N)
    cat >"$archive"
    tar -tf "$archive" >/dev/null
    mv "$archive" "$archive.tar"
}

# store_tree NAME TREE USER COMMAND_AS_JSON
store_tree() {
    local work
    work=$(mktemp -d -p "$state")
    tar -C "$2" -cf "$work/layer.tar" .
    cat >"$work/config.json" <<END
{"os": "linux", "architecture": "$(dpkg --print-architecture)", "config": {"User": "$3", "Cmd": $4, "Env": ["PATH=/usr/local/bin:/usr/bin:/bin"]},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum <"$work/layer.tar" | cut -c-64)"]}}
END
    echo "[{\"Config\": \"config.json\", \"RepoTags\": [\"$1\"], \"Layers\": [\"layer.tar\"]}]" >"$work/manifest.json"
    tar -C "$work" -c manifest.json config.json layer.tar | store_archive
    rm -r "$work"
}

store_etcd_tree() { store_tree "$1" "$2" "${IMAGE_USER:-65532:65532}" '["/usr/local/bin/etcd"]'; }

# store_programs NAME FOLDER
store_programs() {
    local tree program library
    tree=$(mktemp -d -p "$state")
    chmod 755 "$tree"
    mkdir -p "$tree/usr/local/bin"
    mkdir -m 1777 "$tree/tmp" "$tree/etcd-data"
    for program in etcd etcdctl etcdutl etcd-backup etcd-admin etcd-proxy; do
        [ -f "$2/$program" ] || continue
        if cmp -s "$2/$program" "$tree/usr/local/bin/etcd"; then
            ln "$tree/usr/local/bin/etcd" "$tree/usr/local/bin/$program"
        else
            cp -L "$2/$program" "$tree/usr/local/bin"
        fi
        for library in $(ldd "$2/$program" 2>/dev/null | grep -o '/[^ ]*'); do
            cp -L --parents "$library" "$tree"
        done
    done
    store_etcd_tree "$1" "$tree"
    rm -r "$tree"
}

make_base_images() {
    mkdir -p "$state/busybox/bin"
    cp "$(command -v busybox)" "$state/busybox/bin"
    chroot "$state/busybox" /bin/busybox --install -s /bin
    store_tree busybox:local "$state/busybox" 0 '["/bin/sh"]'
    store_tree pause:local "$state/busybox" 65535 '["/bin/sleep", "2147483647"]'
}

# Runs on a worker, and imports the archives that the worker lacks.
import_images() {
    local archive marker
    for archive in "$state"/images/*.tar; do
        marker=/var/lib/imported-${archive##*/}
        [ ! -e "$marker" ] || continue
        "$state/ctr" images import "$archive" >/dev/null
        touch "$marker"
    done
}

distribute_images() {
    local worker
    for worker in $(running_workers); do
        on_worker "$worker" "$self" _call import_images
    done
}

load() {
    # This fails early if the cluster is not running.
    run true
    if [ $# = 1 ]; then
        store_archive <"$1"
    elif [ -f "$2/etcd" ]; then
        store_programs "$@"
    else
        store_etcd_tree "$@"
    fi
    run "$self" _call distribute_images
}
