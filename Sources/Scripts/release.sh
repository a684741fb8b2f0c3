#!/bin/sh
# Builds static executables and writes them to .build/dist: all programs and the tests' crash-probe, or those that are named. The build has
# its own folder, because its flags differ from those of `swift build`, and each would rebuild everything after the other.
# The argument --without-simulator builds all except etcd-sim. BUILD_FLAGS holds more flags for `swift build`.
# With RELEASE_FOR=amd64 or arm64 they are those of a release, with Debian trixie's libraries in place of this machine's, in .build/dist-ARCH.
set -eu
root=$(cd "$(dirname "$0")/../.." && pwd)
cd "$root"
# Package.swift then optimizes each module as its table says.
export ETCD_OPTIMIZE_BY_TABLE=1
target=${RELEASE_FOR:-}
scratch=.build/static${target:+-$target}
dist=.build/dist${target:+-$target}
case $target in
amd64) strip=x86_64-linux-gnu-strip ;;
arm64) strip=aarch64-linux-gnu-strip ;;
*) strip=strip ;;
esac
# The functions that a lone request needs, which the linker puts side by side: so a processor that wakes for one has fewer pages to find again.
# `make hot-functions` lists them anew.
hot=Sources/Scripts/hot-functions.txt
order="-Xswiftc -Xfrontend -Xswiftc -function-sections -Xswiftc -use-ld=lld -Xlinker --symbol-ordering-file=$hot -Xlinker --no-warn-symbol-ordering"
# The compiler makes many identical functions, of which the linker keeps one. That saves a twentieth of the size.
fold="-Xlinker --icf=all"
# From Debian 13 on, the static OpenSSL needs these, also in a program that compresses nothing.
libraries="-Xlinker -lzstd -Xlinker -lz"
# From Debian 13 on, RE2 needs Abseil, and each version of Abseil has other libraries. A shared RE2 would bring them itself.
if [ -n "$target" ]; then
    PKG_CONFIG_LIBDIR=$(echo "$root/.build/trixie/$target"/usr/lib/*/pkgconfig)
    export PKG_CONFIG_LIBDIR PKG_CONFIG_PATH=
fi
if ! re2_libraries=$(pkg-config --static --libs-only-l re2); then
    echo "release: pkg-config cannot list the libraries that RE2 needs. Run Sources/Scripts/setup.sh packages${target:+ for-$target}." >&2
    echo "release: if you have installed RE2 yourself, add the folder with its file re2.pc to PKG_CONFIG_PATH." >&2
    exit 1
fi
for library in $re2_libraries; do libraries="$libraries -Xlinker $library"; done
shipped=$(sed -n '/^let executables/,/^]/s/^ *(\{0,1\}"\([a-z-]*\)",.*/\1/p' Package.swift | grep -v '^wire-generator$')
# The suite comes first: it has nearly all modules, so no processor waits for the last module of a smaller program.
shipped="etcd-suite $(echo "$shipped" | grep -vx etcd-suite) crash-probe"
case $* in
"") ;;
--without-simulator) shipped=$(echo "$shipped" | sed "s/etcd-sim//") ;;
*) shipped=$* ;;
esac

# Release.commit is this text until it is overwritten. A copy of the sources that is no clone may name its commit in COMMIT.
unknown="unknown (not built by make in a git clone)"
commit=${COMMIT:-}
if [ -z "$commit" ] && [ -e .git ] && commit=$(git rev-parse --short=12 HEAD); then
    git diff --quiet HEAD || commit=$commit-dirty
fi
if [ ${#commit} -gt ${#unknown} ]; then echo "release: COMMIT is \"$commit\": give at most ${#unknown} characters" >&2; exit 1; fi

# name_commit FILE
name_commit() {
    LC_ALL=C grep -aboF "$unknown" "$1" | cut -d: -f1 | while read -r offset; do
        printf %s "$commit" | dd of="$1" ibs=${#unknown} conv=sync,notrunc oflag=seek_bytes seek="$offset" status=none
    done
}

# Replaces the linker's build ID, which depends on the checkout's path, with the SHA-1 of the finished file.
# set_build_id FILE
set_build_id() {
    note=$(readelf --sections --wide "$1" | sed -n 's/.* \.note\.gnu\.build-id *NOTE *[0-9a-f]* \([0-9a-f]*\) .*/\1/p')
    # The ID follows the note's header and name.
    offset=$((0x$note + 16))
    dd if=/dev/zero of="$1" bs=1 count=20 seek=$offset conv=notrunc status=none
    hash=$(sha1sum <"$1" | cut -c1-40 | tr a-f A-F)
    printf %s "$hash" | basenc --base16 --decode | dd of="$1" bs=1 seek=$offset conv=notrunc status=none
}

[ -d "$scratch" ] || echo "release: the first build takes much longer than later ones; docs/reference/performance.md#building has the times"
mkdir -p "$dist"
for name in $shipped; do
    built=$scratch/release/$name
    # SwiftPM knows neither of the list nor of newer libraries.
    for input in "$hot" ${target:+".build/trixie/$target/.holds"}; do [ "$built" -nt "$input" ] || rm -f "$built"; done
    # `make dist` reads from the map which libraries the linker took.
    map=
    if [ "$name" = etcd-suite ]; then map="-Xlinker -Map=$scratch/etcd-suite.map"; fi
    # shellcheck disable=SC2086
    sh Sources/Scripts/build.sh "$name${target:+-$target}" -c release --scratch-path "$scratch" --static-swift-stdlib -Xswiftc -static-executable $order $fold $libraries -Xlinker --build-id=sha1 $map ${BUILD_FLAGS:-} --product "$name"
    # The file is replaced in one step, so that a running member keeps the old one. The modules' hashes depend on the checkout's path.
    sh Sources/Scripts/function-names.sh "$built" "$dist/.$name.new"
    $strip --strip-debug -R .swift_modhash "$dist/.$name.new"
    [ -z "$commit" ] || name_commit "$dist/.$name.new"
    set_build_id "$dist/.$name.new"
    mv "$dist/.$name.new" "$dist/$name"
    if readelf --dynamic "$dist/$name" | grep NEEDED >&2; then
        echo "release: $name is not static: it needs these libraries" >&2
        exit 1
    fi
    # glibc's name service loads shared libraries at run time, which a static executable cannot count on. EtcdNetwork/Names resolves names here.
    # OpenSSL and Swift's runtime bring calls of getaddrinfo and dlopen that are never reached.
    if nm "$built" | grep -E ' (getpw(nam|uid|ent)|getgr(nam|gid|ent)|initgroups)(_r)?$' >&2; then
        echo "release: $name uses these functions, which do not work in a static executable" >&2
        exit 1
    fi
    if [ "$name" = etcd ]; then
        share=$(nm "$built" | awk -v wanted="$(wc -l <"$hot")" 'NR == FNR { hot[$1]; next }
            $3 in hot { delete hot[$3]; found++ } END { print int(100 * found / wanted) }' "$hot" -)
        [ "$share" -ge 75 ] || echo "release: etcd has only $share % of the functions in $hot: \`make hot-functions\` lists them anew" >&2
    fi
    echo "release: $dist/$name, $(($(stat -c %s "$dist/$name") / 1024)) KiB, not a dynamic executable"
done
